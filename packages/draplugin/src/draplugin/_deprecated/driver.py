"""What beb849b offered to drivers and needs more than another name.

`new` is the present function.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import dataclass, replace
from pathlib import Path
from types import MappingProxyType
from typing import Any

from draplugin.api.codec import encode
from draplugin.api.reading import read_lenient
from draplugin.driver import cdi
from draplugin.driver.environment import KUBELET_ROOT, NodeEnvironment
from draplugin.driver.metrics import Recorder

from . import has_old_recorder

Function = Callable[..., None]
UNREADABLE = ".unreadable"
_PLUGINS = KUBELET_ROOT / "plugins"
_REGISTRY = KUBELET_ROOT / "plugins_registry"


class Site(NodeEnvironment):
    def __init__(
        self,
        api: Any,
        node: str,
        plugins_dir: Path | None = None,
        registry_dir: Path | None = None,
        cdi_dir: Path = cdi.DEFAULT_DIRECTORY,
        pod_uid: str | None = None,
        **present: Any,
    ) -> None:
        folders = {"plugins": plugins_dir, "registry": registry_dir}
        present |= {name: Path(folder) for name, folder in folders.items() if folder}
        NodeEnvironment.__init__(self, api, node, cdi_dir=cdi_dir, pod_uid=pod_uid, **present)


@dataclass(frozen=True, slots=True)
class Problem:
    path: Path
    reason: str


class Store:
    def device_id(self: Any, uid: str, device: Any) -> str:
        return f"{self.kind}={cdi._cdi_name(uid, device)}"

    @property
    def problems(self: Any) -> list[Problem]:
        return [Problem(path, "it cannot be parsed") for path in self.corrupt_files().values()]


class Claim:
    @property
    def raw(self: Any) -> Mapping[str, Any]:
        encoded: dict[str, Any] = encode(self.resource_claim) if self.resource_claim else {}
        return encoded


class Plugin:
    @classmethod
    def at(
        cls: Any,
        site: NodeEnvironment,
        driver: str,
        handler: object,
        store: object,
        *,
        recorder: object = None,
        events: bool = True,
    ) -> Any:
        return cls(site, driver, handler, store, recorder=_adapted(recorder), events=events)

    @property
    def node(self: Any) -> str:
        return str(self._node)

    def info(self: Any) -> tuple[str, Path, tuple[str, ...]]:
        return self.driver, self._sockets.dra, self.services

    def notified(self: Any, registered: bool, error: str) -> None:
        self._on_registration_result(registered, error)


class SlicePublisher:
    async def retract(self: Any) -> None:
        await self.publish(None)


class Timings:
    def scaled(self: Any, factor: float) -> Any:
        waits = ("call", "retry_initial", "retry_maximum", "wipe", "health_reconnect")
        return replace(self, **{name: getattr(self, name) * factor for name in waits})


def claim(
    new: Function,
    self: object,
    namespace: str,
    name: str,
    uid: str,
    allocations: object = (),
    configs: object = (),
    classes: Mapping[str, str] = MappingProxyType({}),
    raw: Mapping[str, Any] | None = None,
    value: object = None,
    resource_claim: object = None,
) -> None:
    if value is None and raw:
        value, _ = read_lenient(
            {"apiVersion": "resource.k8s.io/v1", "kind": "ResourceClaim", **raw}
        )
    new(self, namespace, name, uid, allocations, configs, dict(classes), value or resource_claim)


def plugin(
    new: Function,
    self: object,
    driver: str,
    node: str,
    handler: object,
    api: object,
    *,
    cdi: Any,
    plugins_dir: Path = _PLUGINS,
    registry_dir: Path = _REGISTRY,
    pod_uid: str | None = None,
    recorder: object = None,
    **others: object,
) -> None:
    site = Site(api, node, plugins_dir, registry_dir, cdi.directory, pod_uid)
    new(self, site, driver, handler, cdi, recorder=_adapted(recorder), **others)


def publisher(new: Function, *args: object, recorder: object, **others: object) -> None:
    new(*args, recorder=_adapted(recorder), **others)


class _OldRecorder:
    """A recorder of beb849b, which has `dropped` for `omitted` and lacks later methods."""

    def __init__(self, recorder: Any) -> None:
        self._recorder = recorder
        self.omitted = recorder.dropped

    def __getattr__(self, name: str) -> Any:
        return getattr(self._recorder, name, None) or getattr(Recorder(), name)


def _adapted(recorder: object) -> object:
    return _OldRecorder(recorder) if has_old_recorder(recorder) else recorder
