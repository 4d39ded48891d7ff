"""Find what the API server cannot decode: unknown fields, and values of the wrong type.

An object is checked in the form in which it is sent, because a conversion to v1 hides mistakes. For
example, a device of v1beta1 with `attributes` outside of `basic` would become a valid device of v1.

The fields come from the classes of `draplugin.api`. Those classes have the fields of all releases,
and keep times as text, because they have to read whatever a server returns. The tables below narrow
them to one release. Source: k8s.io/api/resource at v0.31 to v0.38.
"""

from __future__ import annotations

import types
import typing
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from functools import cache
from typing import Any

from draplugin.api import _meta as meta
from draplugin.api import claim
from draplugin.api import slice as slices
from draplugin.api._codec import QuantityText, RawJson, decode, fields_of, json_type
from draplugin.api._deviceclass import DeviceClassSpec
from draplugin.api._reading import KINDS
from draplugin.api._versions import version_of
from draplugin.cel import Version

from ._findings import MISTYPED, UNKNOWN, Cause
from ._scalars import quantity_problem, time_problem


class _Time:
    """The type of a field that contains a time."""


@dataclass
class _BasicDevice:
    """The type of `basic` in v1alpha3 and v1beta1: a device without its name."""


@dataclass
class _ManagedFieldsEntry:
    manager: str
    operation: str
    api_version: str
    time: _Time
    fields_type: str
    fields_v1: RawJson
    subresource: str


@dataclass
class _NodeMapping:
    capacity_key: str
    capacity_multiplier: QuantityText
    device_multiplier: QuantityText


@dataclass
class _NodeOverhead:
    per_pod: QuantityText
    per_container: QuantityText


@dataclass
class _NodeResource:
    mapping: _NodeMapping
    overhead: _NodeOverhead


@dataclass
class _NodeResourceMapping:
    capacity_key: str
    allocation_multiplier: QuantityText


@dataclass
class _CounterSource:
    capacity_name: str


@dataclass
class _CounterRequirement:
    value: QuantityText
    value_from: _CounterSource


@dataclass
class _ConsumedCounters:
    counter_set: str
    counters: Mapping[str, QuantityText]


@dataclass
class _ExtendedResourceRequest:
    capacity: claim.CapacityRequirements


# The exact types of the fields that the classes keep as text or as they are, and of the alpha
# fields of 1.38, which the classes lack.
_TYPES: dict[type, dict[str, Any]] = {
    meta.ObjectMeta: {
        "creationTimestamp": _Time,
        "deletionTimestamp": _Time,
        "managedFields": tuple[_ManagedFieldsEntry, ...],
    },
    meta.Condition: {"lastTransitionTime": _Time},
    claim.AllocationResult: {"allocationTimestamp": _Time},
    slices.DeviceTaint: {"timeAdded": _Time},
    slices.Counter: {"consumptionPolicy": slices.CapacityRequestPolicy},
    slices.DeviceCounterConsumption: {"counters": Mapping[str, _CounterRequirement]},
    claim.DeviceRequestAllocationResult: {"consumedCounters": tuple[_ConsumedCounters, ...]},
    DeviceClassSpec: {"extendedResourceRequest": _ExtendedResourceRequest},
    slices.Device: {
        "nodeAllocatableResources": Mapping[str, _NodeResource],
        "nodeAllocatableResourceMappings": Mapping[str, _NodeResourceMapping],
    },
}
_BINDING = "bindingConditions bindingFailureConditions"
# The fields that each release added, to all API versions that it serves.
_ADDED: dict[Version, dict[type, str]] = {
    (1, 32): {
        claim.ResourceClaimStatus: "devices",
        claim.DeviceRequestAllocationResult: "adminAccess",
    },
    (1, 33): {
        claim.DeviceRequest: "firstAvailable",
        claim.RequestSpec: "tolerations",
        claim.DeviceRequestAllocationResult: "tolerations",
        slices.ResourceSliceSpec: "perDeviceNodeSelection sharedCounters",
        slices.Device: "allNodes consumesCounters nodeName nodeSelector taints",
    },
    (1, 34): {
        DeviceClassSpec: "extendedResourceName",
        claim.RequestSpec: "capacity",
        claim.DeviceConstraint: "distinctAttribute",
        claim.AllocationResult: "allocationTimestamp",
        claim.DeviceRequestAllocationResult: f"{_BINDING} consumedCapacity shareID",
        claim.AllocatedDeviceStatus: "shareID",
        slices.Device: f"{_BINDING} allowMultipleAllocations bindsToNode",
        slices.DeviceCapacity: "requestPolicy",
    },
    (1, 36): {
        slices.Device: "nodeAllocatableResourceMappings",
        slices.DeviceAttribute: "bools ints strings versions",
    },
    (1, 37): {
        claim.RequestSpec: "derivedAttributes",
        claim.DeviceRequestAllocationResult: "skipNodeOperations",
        slices.ResourceSliceSpec: "partitionTypeAttribute skipNodeOperations",
        slices.Device: "nodeAllocatableResources",
        slices.DeviceCounterConsumption: "compatibilityGroups",
    },
    (1, 38): {
        DeviceClassSpec: "extendedResourceRequest",
        claim.DeviceRequestAllocationResult: "consumedCounters",
        slices.Counter: "consumptionPolicy",
        _CounterRequirement: "valueFrom",
    },
}
# The fields that each release removed.
_REMOVED: dict[Version, dict[type, str]] = {
    (1, 32): {
        DeviceClassSpec: "suitableNodes",
        claim.ResourceClaimSpec: "controller",
        claim.ResourceClaimStatus: "deallocationRequested",
        claim.AllocationResult: "controller",
    },
    (1, 37): {slices.Device: "nodeAllocatableResourceMappings"},
}


@dataclass(frozen=True, slots=True)
class _Missing:
    """The type of a field that only other releases have; `hint` names them."""

    hint: str


def decoding_errors(obj: Mapping[str, Any], server: Version) -> list[Cause]:
    """Return the unknown fields and mistyped values of an object for this Kubernetes version."""
    return sorted(_Decoder(version_of(obj), server).errors(KINDS[obj["kind"]], obj, ""))


@dataclass(frozen=True, slots=True)
class _Decoder:
    version: str
    server: Version

    def errors(self, kind: Any, value: Any, path: str) -> Iterator[Cause]:
        if isinstance(kind, _Missing):
            yield Cause(path, UNKNOWN, f"unknown field{kind.hint}")
            return
        if isinstance(kind, types.UnionType):
            kind = typing.get_args(kind)[0]
        if kind is slices.DeviceCapacity and self.version == "v1alpha3":
            kind = QuantityText
        # Go accepts null as a value of every type.
        if value is None or kind is RawJson:
            return
        if problem := _type_problem(kind, value):
            yield Cause(path, MISTYPED, problem)
        else:
            yield from self._errors_inside(kind, value, path)

    def _errors_inside(self, kind: Any, value: Any, path: str) -> Iterator[Cause]:
        origin = typing.get_origin(kind)
        if origin is None and isinstance(value, Mapping):
            fields = _fields(kind, self.version, self.server)
            for name, item in value.items():
                field = f"{path}.{name}" if path else str(name)
                yield from self.errors(fields.get(name, _Missing("")), item, field)
        elif origin is Mapping:
            for name, item in value.items():
                yield from self.errors(typing.get_args(kind)[1], item, f"{path}[{name}]")
        elif origin is tuple:
            for index, item in enumerate(value):
                yield from self.errors(typing.get_args(kind)[0], item, f"{path}[{index}]")


def _type_problem(kind: Any, value: Any) -> str:
    """Return why a JSON value is not of this type, or ""; the values inside it are not checked."""
    if kind is _Time:
        return time_problem(value)
    if kind is QuantityText:
        return quantity_problem(value)
    if kind in (str, int, bool):
        # Without `strict`, an empty object is accepted. With it, 1.0 is accepted as an integer.
        problems = decode(kind, value, strict=value == {})[1]
        return problems[0].message if problems else ""
    if typing.get_origin(kind) is tuple:
        return "" if isinstance(value, list) else f"must be a list, not {json_type(value)}"
    return "" if isinstance(value, Mapping) else f"must be an object, not {json_type(value)}"


@cache
def _fields(cls: Any, version: str, server: Version) -> Mapping[str, Any]:
    """Return the type of each field of a class by JSON name, in the form of an API version."""
    if cls is _BasicDevice:
        return _without(_fields(slices.Device, "v1", server), "name")
    fields = {name: field.type for name, field in fields_of(cls).items()} | _TYPES.get(cls, {})
    for table, hint, is_missing in (
        (_ADDED, "; it exists since Kubernetes {}.{}", server.__lt__),
        (_REMOVED, "; it was removed in Kubernetes {}.{}", server.__ge__),
    ):
        for release in filter(is_missing, table):
            for owner, names in table[release].items():
                if issubclass(cls, owner):
                    fields |= dict.fromkeys(names.split(), _Missing(hint.format(*release)))
    if version in ("v1alpha3", "v1beta1"):
        if cls is slices.Device:
            return {"name": str, "basic": _BasicDevice}
        if cls is claim.DeviceRequest:
            return {
                **_without(fields, "exactly"),
                **_fields(claim.ExactDeviceRequest, "v1", server),
            }
    return fields


def _without(fields: Mapping[str, Any], omitted: str) -> dict[str, Any]:
    return {name: kind for name, kind in fields.items() if name != omitted}
