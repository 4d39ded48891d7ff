"""What `draplugin.api` of beb849b offered and needs more than another name.

`new` is the present function.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping
from pathlib import Path
from types import MappingProxyType
from typing import Any

from draplugin.api import DecodeError, DecodeProblem, read
from draplugin.api.codec import RawJson, decode
from draplugin.api.reading import read_lenient
from draplugin.api.slice import DeviceTaint

Function = Callable[..., Any]


class Allocation:
    @property
    def base_request(self: Any) -> str:
        return str(self.request.partition("/")[0])


class Raw:
    @staticmethod
    def of(value: object) -> RawJson:
        return decode(RawJson, value)[0]


def allocation(
    new: Function,
    self: object,
    request: str,
    driver: str,
    pool: str,
    device: str,
    share_id: str | None = None,
    admin_access: bool = False,
    tolerations: object = (),
    consumed_capacity: Mapping[str, str] = MappingProxyType({}),
) -> None:
    fields = (request, driver, pool, device, admin_access, tolerations)
    new(self, *fields, share_id=share_id, consumed_capacity=dict(consumed_capacity))


def subrequest(
    new: Function,
    self: object,
    name: str = "",
    device_class_name: str = "",
    selectors: object = (),
    allocation_mode: str = "",
    count: int = 0,
    tolerations: object = (),
    capacity: object = None,
    derived_attributes: object = (),
) -> None:
    fields = (selectors, allocation_mode, count, tolerations, capacity, derived_attributes)
    new(self, device_class_name, *fields, name=name)


def exact_request(
    new: Function,
    self: object,
    device_class_name: str = "",
    selectors: object = (),
    allocation_mode: str = "",
    count: int = 0,
    admin_access: bool | None = None,
    tolerations: object = (),
    capacity: object = None,
    derived_attributes: object = (),
) -> None:
    fields = (selectors, allocation_mode, count, tolerations, capacity, derived_attributes)
    new(self, device_class_name, *fields, admin_access=admin_access)


def taint(
    new: Function,
    self: object,
    key: str = "",
    value: str = "",
    effect: str = "",
    time_added: str | None = None,
) -> None:
    new(self, key, effect, value, time_added)


def tolerates(new: Function, self: object, key: str, value: str, effect: str) -> bool:
    return bool(new(self, DeviceTaint(key=key, effect=effect, value=value)))


def read_as(kind: type, obj: Mapping[str, Any]) -> Any:
    if obj.get("kind") != kind.__name__:
        raise ValueError(f"kind {obj.get('kind')!r} is not {kind.__name__}")
    return read(obj)


def read_known(obj: Mapping[str, Any]) -> tuple[Any, tuple[DecodeProblem, ...]]:
    value, problems = read_lenient(obj)
    if wrong := [problem for problem in problems if not problem.unknown]:
        raise DecodeError(wrong)
    return value, tuple(problems)


def read_documents(text: str, name: str = "") -> Iterator[dict[str, Any]]:
    from draplugin.api import files

    for document in files.read_documents(text, name):
        if document.problem:
            raise files.FileError(f"{name or 'text'}: {document.problem}")
        yield _with_raw_parameters(document.object)


def read_file(path: Path) -> list[dict[str, Any]]:
    from draplugin.api.files import FileError

    try:
        return list(read_documents(path.read_text(encoding="utf-8"), str(path)))
    except UnicodeDecodeError as error:
        raise FileError(f"{path}: {error}") from None


def _with_raw_parameters(node: Any, path: tuple[str, ...] = ()) -> Any:
    if path[-2:] == ("opaque", "parameters") and node is not None:
        return Raw.of(node)
    if isinstance(node, dict):
        return {name: _with_raw_parameters(item, (*path, name)) for name, item in node.items()}
    return [_with_raw_parameters(item) for item in node] if isinstance(node, list) else node
