"""Convert between a driver's devices and their form in resource.k8s.io/v1."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import Any

from draplugin.api import slice as typed
from draplugin.api._codec import DecodeError, decode, encode
from draplugin.api._models import plain
from draplugin.api._versions import Object

from .._model import Capacity, Device, Semver, Taint

#: The name of a counter set -> the name of a counter -> its quantity.
Counters = Mapping[str, Mapping[str, str]]
_SETS_IN_A_SLICE = 8  # ResourceSliceMaxCounterSets


def is_list(value: object) -> bool:
    """Return whether the value of an attribute is a list."""
    return isinstance(value, (list, tuple))


def attribute_kind(value: object) -> str:
    """Return the API's name for the type of one attribute value: bool, int, version or string."""
    kinds = ((bool, "bool"), (int, "int"), (Semver, "version"))
    return next((name for kind, name in kinds if isinstance(value, kind)), "string")


def content(slice_: Object) -> list[Object]:
    """Return the devices or the counter sets of a slice; it cannot have both."""
    return slice_["spec"].get("devices") or slice_["spec"].get("sharedCounters") or []


def pool_name_of(slice_: Object) -> str:
    """Return the name of the pool that a slice belongs to."""
    return str(slice_["spec"]["pool"]["name"])


def counter_slices(counters: Counters) -> list[list[Object]]:
    """Split the counter sets over slices, and return the `sharedCounters` of each slice."""
    sets = _counter_sets("name", counters)
    size = _SETS_IN_A_SLICE
    return [sets[start : start + size] for start in range(0, len(sets), size)]


def device_object(device: Device, taints: Sequence[Taint]) -> Object:
    """Return the device as JSON, with these taints."""
    return {"name": device.name} | _filled(
        attributes={name: _attribute(value) for name, value in sorted(device.attributes.items())},
        capacity={name: _capacity(value) for name, value in sorted(device.capacity.items())},
        taints=[encode(taint) for taint in taints],
        allowMultipleAllocations=bool(device.allow_multiple_allocations),
        consumesCounters=_counter_sets("counterSet", device.consumes_counters),
        bindsToNode=bool(device.binds_to_node),
        bindingConditions=list(device.binding_conditions),
        bindingFailureConditions=list(device.binding_failure_conditions),
        nodeAllocatableResources=encode(device.node_allocatable_resources),
    )


def _filled(**fields: object) -> Object:
    return {name: value for name, value in fields.items() if value}


def _attribute(value: Any) -> Object:
    if is_list(value) and value:
        return {f"{attribute_kind(value[0])}s": encode(tuple(value))}
    return {attribute_kind(value): encode(value)}


def _capacity(capacity: str | Capacity) -> Object:
    if not isinstance(capacity, Capacity):
        return {"value": capacity}
    policy = _filled(
        default=capacity.default,
        validValues=list(capacity.valid_values),
        validRange=_filled(min=capacity.minimum, max=capacity.maximum, step=capacity.step),
    )
    return {"value": capacity.value} | _filled(requestPolicy=policy)


def _counter_sets(key: str, counters: Counters) -> list[Object]:
    return [
        {
            key: name,
            "counters": {counter: {"value": amount} for counter, amount in sorted(amounts.items())},
        }
        for name, amounts in sorted(counters.items())
    ]


def own_device(device: Any) -> Device:
    """Convert a device in any accepted form to the `Device` class that drivers use.

    The argument can be such a Device, a device of `draplugin.api.slice`, or a model of the package
    `kubernetes`. Raises ValueError for a field that a Device cannot represent.
    """
    if isinstance(device, Device):
        if not device.capacity:
            return device
        return replace(
            device, capacity={name: _own_capacity(value) for name, value in device.capacity.items()}
        )
    given, problems = decode(typed.Device, encode(plain(device)), "device")
    if problems:
        raise DecodeError(problems)
    has_groups = any(use.compatibility_groups for use in given.consumes_counters)
    if given.node_name or given.node_selector or given.all_nodes or has_groups:
        raise ValueError(
            f"device {given.name}: a device cannot have its own selection of nodes or"
            " compatibility groups; select the nodes in a DevicePool, or write this slice with"
            " Api.apply and the label DRIVER/pool-owner=manual"
        )
    return Device(
        given.name,
        {name: _own_attribute(name, value) for name, value in given.attributes.items()},
        given.taints,
        {name: _own_capacity(value) for name, value in given.capacity.items()},
        bool(given.allow_multiple_allocations),
        consumes_counters={
            use.counter_set: {name: counter.value for name, counter in use.counters.items()}
            for use in given.consumes_counters
        },
        binds_to_node=bool(given.binds_to_node),
        binding_conditions=given.binding_conditions,
        binding_failure_conditions=given.binding_failure_conditions,
        node_allocatable_resources=given.node_allocatable_resources or {},
    )


def _own_attribute(name: str, attribute: typed.DeviceAttribute) -> Any:
    match list(encode(attribute).items()):
        case [("version", value)]:
            return Semver(value)
        case [("versions", values)]:
            return [Semver(value) for value in values]
        case [(_, value)]:
            return value
    raise ValueError(f"attribute {name} must have exactly one value")


def _own_capacity(capacity: str | Capacity | typed.DeviceCapacity) -> str | Capacity:
    if not isinstance(capacity, typed.DeviceCapacity):
        return capacity
    policy = capacity.request_policy or typed.CapacityRequestPolicy()
    span = policy.valid_range or typed.CapacityRequestPolicyRange()
    return Capacity(
        capacity.value,
        default=policy.default,
        valid_values=policy.valid_values,
        minimum=span.min,
        maximum=span.max,
        step=span.step,
    )
