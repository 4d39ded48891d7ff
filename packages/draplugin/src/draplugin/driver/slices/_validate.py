"""Check devices against the rules of the API before they are sent.

The API server rejects a whole slice, and with it all devices of the node, if one value is invalid
(kubernetes-sigs/dranet #198, #300, #313 are three fixes of one such case). An invalid attribute,
capacity or taint is therefore omitted. A whole device is omitted only if its name is invalid or
used twice, or if it fails the checks in `_sharing`. Names and values are never changed. Rules:
k8s.io/kubernetes/pkg/apis/resource/validation at v1.37.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass, replace
from typing import Any

from draplugin.api import _formats as formats
from draplugin.api import _limits as limits
from draplugin.api import _quantity as quantity
from draplugin.api import _semver as semver

from .._model import Capacity, Device, Semver, Taint
from ._objects import Counters, attribute_kind, is_list
from ._sharing import sharing_problem

_MAX_VALUES = 48  # ResourceSliceMaxAttributeValuesPerDevice
_time = re.compile(r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(Z|[+-]\d\d:\d\d)\Z", re.ASCII)


@dataclass(frozen=True, slots=True)
class Omission:
    """A part of a device that is not published, and the reason.

    `item` is `device`, `attribute <name>`, `capacity <name>` or `taint <key>`. It is `taints` if
    the API server accepts only four taints and the others are omitted.
    """

    device: str
    item: str
    reason: str

    def __str__(self) -> str:
        return f"device {self.device}: {self.item}: {self.reason}"


def sanitize(
    devices: Iterable[Device], driver: str, counters: Counters | None = None
) -> tuple[tuple[Device, ...], tuple[Omission, ...]]:
    """Return the devices without their invalid parts, and a list of those parts."""
    omissions: list[Omission] = []
    kept: dict[str, Device] = {}
    for device in devices:
        problem = "; ".join(formats.label_problems(device.name))
        problem = problem or ("listed twice" if device.name in kept else "")
        problem = problem or sharing_problem(device, counters or {})
        if problem:
            omissions.append(Omission(device.name, "device", problem))
            continue
        attributes, capacity = _attributes_and_capacity(device, driver, omissions)
        taints = tuple(_taints(device, omissions))
        kept[device.name] = replace(device, attributes=attributes, capacity=capacity, taints=taints)
    return tuple(kept.values()), tuple(omissions)


def _attributes_and_capacity(
    device: Device, driver: str, omissions: list[Omission]
) -> tuple[dict[str, Any], dict[str, Any]]:
    attributes: dict[str, Any] = {}
    capacity: dict[str, Any] = {}
    most = limits.MAX_ATTRIBUTES_AND_CAPACITIES
    for kind, values, target in (
        ("attribute", device.attributes, attributes),
        ("capacity", device.capacity, capacity),
    ):
        for name, value in values.items():
            # A name without a domain is in the driver's domain. A device with both forms of a name
            # is ambiguous. The form is kept, because the scheduler compares capacities as text.
            short_name = name.removeprefix(f"{driver}/")
            problem = _name_problem(short_name) or (
                attribute_problem(value)
                if kind == "attribute"
                else _parse_problem(
                    quantity.parse, value.value if isinstance(value, Capacity) else value
                )
            )
            if not problem and target.keys() & {short_name, f"{driver}/{short_name}"}:
                problem = f"the same {kind} as {short_name}"
            if not problem and len(attributes) + len(capacity) == most:
                problem = f"more than {most} attributes and capacities"
            if (
                not problem
                and kind == "attribute"
                and _count(value, *target.values()) > _MAX_VALUES
            ):
                problem = f"more than {_MAX_VALUES} values in all attributes"
            if problem:
                omissions.append(Omission(device.name, f"{kind} {name}", problem))
            else:
                target[name] = value
    return attributes, capacity


def _count(*values: Any) -> int:
    return sum(len(value) if is_list(value) else 1 for value in values)


def _name_problem(name: str) -> str:
    """Return why the name of an attribute or capacity is invalid, or an empty string."""
    domain, slash, identifier = name.rpartition("/")
    most = limits.MAX_DOMAIN_BYTES
    if slash and (len(domain) > most or not formats.DNS_SUBDOMAIN.match(domain)):
        return f"{domain!r} is not a lower-case DNS subdomain of at most {most} bytes"
    if len(identifier) > limits.MAX_ID_BYTES or not formats.C_IDENTIFIER.match(identifier):
        return f"{identifier!r} is not a C identifier of at most {limits.MAX_ID_BYTES} bytes"
    return ""


def attribute_problem(value: Any) -> str:
    """Return why the value of an attribute is invalid, or an empty string."""
    if not is_list(value):
        return _value_problem(value)
    if len({attribute_kind(item) for item in value}) != 1:
        return "a list must have at least one value, and all of one type"
    return next(filter(None, map(_value_problem, value)), "")


def _value_problem(value: Any) -> str:
    if isinstance(value, bool):
        return ""
    if isinstance(value, int):
        return "" if -(2**63) <= value < 2**63 else f"{value} does not fit 64 bits"
    if not isinstance(value, str):
        return f"{type(value).__name__} is not bool, int, str or Semver"
    try:
        size = len(value.encode())
    except UnicodeEncodeError:
        return "not valid Unicode"
    if size > limits.MAX_VALUE_BYTES:
        return f"{size} bytes, at most {limits.MAX_VALUE_BYTES}"
    if isinstance(value, Semver):
        # The API server also accepts larger numbers, but then selectors fail on the device.
        return _parse_problem(semver.parse, value)
    return ""


def _parse_problem(parse: Callable[[str], object], value: Any) -> str:
    """Return why a value cannot be parsed, or an empty string."""
    if not isinstance(value, str):
        return f"{type(value).__name__} is not str"
    try:
        parse(value)
    except ValueError as error:
        return str(error)
    return ""


def _taints(device: Device, omissions: list[Omission]) -> Iterator[Taint]:
    seen: set[tuple[str, str]] = set()
    for taint in device.taints:
        problem = taint_problem(taint)
        if not problem and (taint.key, taint.effect) in seen:
            problem = "listed twice with the same effect"
        if not problem and len(seen) == limits.MAX_TAINTS:
            problem = f"more than {limits.MAX_TAINTS} taints"
        if problem:
            omissions.append(Omission(device.name, f"taint {taint.key}", problem))
        else:
            seen.add((taint.key, taint.effect))
            yield taint


def taint_problem(taint: Taint) -> str:
    """Return why a taint is invalid, or an empty string."""
    if problems := formats.key_problems(taint.key):
        return f"key {taint.key!r}: {problems[0]}"
    if problems := formats.value_problems(taint.value):
        return f"value {taint.value!r}: {problems[0]}"
    if taint.effect not in formats.TAINT_EFFECTS:
        return f"effect {taint.effect!r} is not one of {', '.join(formats.TAINT_EFFECTS)}"
    if taint.time_added is not None and not _time.match(taint.time_added):
        return f"time {taint.time_added!r} is not RFC 3339 in whole seconds"
    return ""


def cut_string(text: str, limit: int = limits.MAX_VALUE_BYTES) -> str:
    """Cut text at a character boundary to `limit` bytes of UTF-8.

    The default is the API's limit for the value of an attribute. Use this to publish names that the
    driver did not choose, such as the name of a remote device.
    """
    return formats.cut(text, limit)
