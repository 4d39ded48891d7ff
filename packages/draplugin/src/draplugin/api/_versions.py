"""Convert plain dicts between the four versions of the API group resource.k8s.io.

v1 and v1beta2 have the same form; the older two differ (k8s.io/api/resource at v0.31 to v0.37):

* v1alpha3, v1beta1: a slice's device wraps its fields in `basic`.
* v1alpha3: a capacity is only the quantity; later versions wrap it in `{value: ...}`.
* v1alpha3, v1beta1: a request has its fields at the top level; later versions under `exactly`.
* v1alpha3, v1beta1: unset node selections can appear as `nodeName: ""`, `allNodes: false`.

v1alpha3 is supported as in Kubernetes 1.31, with `suitableNodes`. It lacks fields that were added
later, and later versions lack fields that were removed; `convert` reports such fields.
"""

from __future__ import annotations

import copy
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from ._models import Readable, plain

GROUP = "resource.k8s.io"
#: The supported API versions, in order of preference.
VERSIONS = ("v1", "v1beta2", "v1beta1", "v1alpha3")
# Versions with `basic` devices and without `exactly`.
_OLD_FORM = frozenset({"v1alpha3", "v1beta1"})
_COMMON_REQUEST_FIELDS = frozenset({"name", "firstAvailable"})
_NODE_SELECTION = ("nodeName", "allNodes", "perDeviceNodeSelection")
Object = dict[str, Any]


def _paths(parent: str, names: str) -> tuple[str, ...]:
    """Return the paths of several fields, whose names are separated by spaces."""
    return tuple(f"{parent}.{name}" for name in names.split())


_RESULT = "status.allocation.devices.results[]"
_DEVICE = "spec.devices[]"
# Fields that v1alpha3 of 1.31 does not have, by kind, in v1 form.
_NOT_IN_V1ALPHA3: dict[str, tuple[str, ...]] = {
    "DeviceClass": ("spec.extendedResourceName",),
    "ResourceClaim": (
        "spec.devices.requests[].firstAvailable",
        *_paths("spec.devices.requests[].exactly", "tolerations capacity derivedAttributes"),
        "spec.devices.constraints[].distinctAttribute",
        "status.devices",
        "status.allocation.allocationTimestamp",
        *_paths(_RESULT, "adminAccess tolerations bindingConditions bindingFailureConditions"),
        *_paths(_RESULT, "shareID consumedCapacity skipNodeOperations"),
    ),
    "ResourceSlice": (
        *_paths("spec", "perDeviceNodeSelection sharedCounters partitionTypeAttribute"),
        "spec.skipNodeOperations",
        *_paths(_DEVICE, "consumesCounters nodeName nodeSelector allNodes taints bindsToNode"),
        *_paths(_DEVICE, "bindingConditions bindingFailureConditions allowMultipleAllocations"),
        *_paths(_DEVICE, "nodeAllocatableResources nodeAllocatableResourceMappings"),
        *_paths(f"{_DEVICE}.attributes.*", "ints bools strings versions"),
        f"{_DEVICE}.capacity.*.requestPolicy",
    ),
}
# Fields that only v1alpha3 of 1.31 has.
_ONLY_IN_V1ALPHA3: dict[str, tuple[str, ...]] = {
    "DeviceClass": ("spec.suitableNodes",),
    "ResourceClaim": (
        "spec.controller",
        "status.deallocationRequested",
        "status.allocation.controller",
    ),
}


class ConversionError(ValueError):
    """An API version lacks fields of an object; `lost` lists their paths."""

    def __init__(self, version: str, lost: tuple[str, ...]) -> None:
        self.version = version
        self.lost = lost
        super().__init__(f"{version} does not have the fields {', '.join(lost)}")


@dataclass(frozen=True, slots=True)
class Converted:
    """A converted object; `lost` lists the paths of the original's fields that were omitted."""

    object: Object
    lost: tuple[str, ...] = ()


def version_of(obj: Readable) -> str:
    """Return the API version of an object; raises ValueError for an unknown group or version."""
    api_version = str(plain(obj).get("apiVersion", ""))
    group, _, version = api_version.partition("/")
    if group != GROUP or version not in VERSIONS:
        known = ", ".join(f"{GROUP}/{version}" for version in VERSIONS)
        raise ValueError(f"apiVersion {api_version!r} is not one of {known}")
    return version


def newest(served: Iterable[str]) -> str | None:
    """Return the newest supported version in `served`, or None."""
    offered = set(served)
    return next((version for version in VERSIONS if version in offered), None)


def convert(obj: Readable, version: str, *, strict: bool = False) -> Converted:
    """Return a copy of an object in `version`, without the fields that this version lacks.

    With `strict`, such fields raise `ConversionError`. An unknown group or version raises
    ValueError.
    """
    if version not in VERSIONS:
        raise ValueError(f"version {version!r} is not one of {', '.join(VERSIONS)}")
    canonical = copy.deepcopy(to_v1(dict(plain(obj)), version_of(obj)))
    lost = tuple(_take_unsupported(canonical, version))
    if lost and strict:
        raise ConversionError(version, lost)
    return Converted(from_v1(canonical, version), lost)


def _take_unsupported(obj: Object, version: str) -> Iterator[str]:
    """Remove the fields that `version` lacks from `obj`.

    Yields the path of each removed field that was not empty.
    """
    table = _NOT_IN_V1ALPHA3 if version == "v1alpha3" else _ONLY_IN_V1ALPHA3
    kind = str(obj.get("kind", ""))
    items = ["items", "[]"] * kind.endswith("List")
    kind = kind.removesuffix("List")
    is_template = kind == "ResourceClaimTemplate"
    for pattern in table.get("ResourceClaim" if is_template else kind, ()):
        steps = pattern.replace("[]", ".[]").split(".")
        if is_template and steps[0] == "spec":
            yield from _take(obj, [*items, "spec", *steps], "")
        elif not is_template:
            yield from _take(obj, [*items, *steps], "")


def _take(node: Any, steps: list[str], path: str) -> Iterator[str]:
    """Remove the fields at the path `steps` below `node`.

    Yields the path of each removed field that was not empty.
    """
    step, *rest = steps
    if step == "[]":
        for index, item in enumerate(node if isinstance(node, list) else ()):
            yield from _take(item, rest, f"{path}[{index}]")
    elif not isinstance(node, dict):
        return
    elif step == "*":
        for name, item in node.items():
            yield from _take(item, rest, f"{path}[{name}]")
    elif step in node:
        path = f"{path}.{step}" if path else step
        if rest:
            yield from _take(node[step], rest, path)
        elif node.pop(step) not in (None, [], {}):
            yield path


def to_v1(obj: Object, version: str) -> Object:
    """Convert an object from `version` to v1 form; objects of other groups are unchanged."""
    spec = obj.get("spec")
    obj = _with_list_items(obj, to_v1, version)
    if version in _OLD_FORM and obj.get("kind") == "ResourceSlice" and isinstance(spec, Mapping):
        spec = {name: value for name, value in spec.items() if name not in _NODE_SELECTION or value}
        obj = {**obj, "spec": spec}
    converters = {"devices": _device_to_v1, "requests": _request_to_v1}
    return _converted(obj, "v1", version, converters)


def from_v1(obj: Object, version: str) -> Object:
    """Convert an object from v1 form to `version`, keeping fields that this version lacks."""
    converters = {
        "devices": _device_from_v1,
        "requests": lambda request, _: _unwrapped(request, "exactly"),
    }
    return _converted(_with_list_items(obj, from_v1, version), version, version, converters)


def _with_list_items(obj: Object, convert: Callable[[Object, str], Object], version: str) -> Object:
    """Convert the items of a list such as ResourceClaimList, which need not repeat their kind."""
    kind = str(obj.get("kind", ""))
    if version not in _OLD_FORM or not kind.endswith("List") or kind[:-4] not in _ITEMS:
        return obj

    def converted(item: Mapping[str, Any]) -> Object:
        whole = convert({"kind": kind[:-4], **item}, version)
        return {name: whole[name] for name in item}

    result: Object = _with_items(obj, ["items"], converted)
    return result


# Converts a device or request between v1 and an older version.
_Converter = Callable[[Mapping[str, Any], str], Object]
# The lists whose items have another form in older versions.
_ITEMS = {
    "ResourceSlice": ("spec", "devices"),
    "ResourceClaim": ("spec", "devices", "requests"),
    "ResourceClaimTemplate": ("spec", "spec", "devices", "requests"),
}


def _converted(
    obj: Object, target: str, version: str, converters: Mapping[str, _Converter]
) -> Object:
    if version == "v1" or not str(obj.get("apiVersion", GROUP + "/")).startswith(GROUP + "/"):
        return obj
    path = _ITEMS.get(str(obj.get("kind", "")), ())
    if version in _OLD_FORM and path:
        convert = converters[path[-1]]
        obj = _with_items(obj, path, lambda item: convert(item, version))
    return {**obj, "apiVersion": f"{GROUP}/{target}"}


def _with_items(node: Any, path: Sequence[str], convert: Callable[[Any], Object]) -> Any:
    """Return the node with converted items in the list at the path."""
    if not path:
        items = node if isinstance(node, list) else ()
        return (
            [convert(item) if isinstance(item, Mapping) else item for item in items]
            if items
            else node
        )
    step, *rest = path
    if not isinstance(node, Mapping) or step not in node:
        return node
    return {**node, step: _with_items(node[step], rest, convert)}


def _device_to_v1(device: Mapping[str, Any], version: str) -> Object:
    flat = _unwrapped(device, "basic")
    if version == "v1alpha3" and isinstance(flat.get("capacity"), Mapping):
        flat["capacity"] = {name: {"value": value} for name, value in flat["capacity"].items()}
    return flat


def _device_from_v1(device: Mapping[str, Any], version: str) -> Object:
    basic = {name: value for name, value in device.items() if name != "name"}
    if version == "v1alpha3" and isinstance(basic.get("capacity"), Mapping):
        basic["capacity"] = {
            name: entry.get("value") if isinstance(entry, Mapping) else entry
            for name, entry in basic["capacity"].items()
        }
    named = {"name": device["name"]} if "name" in device else {}
    return {**named, "basic": basic}


def _request_to_v1(request: Mapping[str, Any], version: str) -> Object:
    common = {name: value for name, value in request.items() if name in _COMMON_REQUEST_FIELDS}
    exactly = {name: value for name, value in request.items() if name not in _COMMON_REQUEST_FIELDS}
    # A request with firstAvailable has none of the other fields; v1alpha3 has no firstAvailable.
    is_exact = version == "v1alpha3" and not common.get("firstAvailable")
    return {**common, "exactly": exactly} if is_exact or any(exactly.values()) else common


def _unwrapped(item: Mapping[str, Any], name: str) -> Object:
    """Return a copy of `item` in which the field `name` is replaced by the fields inside it."""
    inner = item.get(name)
    flat = {**item, **(inner if isinstance(inner, Mapping) else {})}
    flat.pop(name, None)
    return flat
