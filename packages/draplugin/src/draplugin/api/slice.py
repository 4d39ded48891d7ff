"""ResourceSlice: the devices that a driver publishes.

The classes follow resource.k8s.io/v1; `draplugin.api.convert` converts the other versions.
Reference: k8s.io/api/resource/v1 at v0.37.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any

from ._codec import REQUIRED, QuantityText, named, required
from ._meta import ListMeta, ObjectMeta
from .nodes import NodeSelector

__all__ = [
    "CapacityRequestPolicy",
    "CapacityRequestPolicyRange",
    "Counter",
    "CounterSet",
    "Device",
    "DeviceAttribute",
    "DeviceCapacity",
    "DeviceCounterConsumption",
    "DeviceTaint",
    "ResourcePool",
    "ResourceSlice",
    "ResourceSliceList",
    "ResourceSliceSpec",
]

_NO_QUANTITY = QuantityText()


@dataclass(frozen=True, slots=True)
class ResourcePool:
    """The pool of a slice, which is complete if it has `resource_slice_count` slices.

    Only slices of the highest `generation` count.
    """

    name: str = required(default="")
    generation: int = required(default=0)
    resource_slice_count: int = required(default=0)


@dataclass(frozen=True, slots=True)
class DeviceAttribute:
    """The value of a device attribute. Exactly one field is set.

    Lists need the feature gate DRAListTypeAttributes (on by default from 1.38).
    """

    int_value: int | None = named("int", default=None)
    bool_value: bool | None = named("bool", default=None)
    string_value: str | None = named("string", default=None)
    version_value: str | None = named("version", default=None)
    int_values: tuple[int, ...] | None = named("ints", default=None)
    bool_values: tuple[bool, ...] | None = named("bools", default=None)
    string_values: tuple[str, ...] | None = named("strings", default=None)
    version_values: tuple[str, ...] | None = named("versions", default=None)


@dataclass(frozen=True, slots=True)
class CapacityRequestPolicyRange:
    """The amounts of a shared capacity that can be requested: from `min` to `max` in steps."""

    min: QuantityText | None = None
    max: QuantityText | None = None
    step: QuantityText | None = None


@dataclass(frozen=True, slots=True)
class CapacityRequestPolicy:
    """The amounts of a shared capacity that claims can request, and the default."""

    default: QuantityText | None = None
    valid_values: tuple[QuantityText, ...] = ()
    valid_range: CapacityRequestPolicyRange | None = None


@dataclass(frozen=True, slots=True)
class DeviceCapacity:
    """The amount of a capacity, such as memory."""

    value: QuantityText = field(default=_NO_QUANTITY, metadata=REQUIRED)
    request_policy: CapacityRequestPolicy | None = None


@dataclass(frozen=True, slots=True)
class Counter:
    """An amount that several devices of a pool share."""

    value: QuantityText = field(default=_NO_QUANTITY, metadata=REQUIRED)


@dataclass(frozen=True, slots=True)
class CounterSet:
    """Counters by name, which devices of the pool consume."""

    name: str = required(default="")
    counters: Mapping[str, Counter] = field(default_factory=dict, hash=False)


@dataclass(frozen=True, slots=True)
class DeviceCounterConsumption:
    """The amounts that a device consumes of a counter set when it is allocated."""

    counter_set: str = required(default="")
    counters: Mapping[str, Counter] = field(default_factory=dict, hash=False)
    compatibility_groups: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True)
class DeviceTaint:
    """A taint, which excludes a device from claims that do not tolerate it.

    With the effect NoSchedule, new claims do not get the device. With NoExecute, pods that use the
    device are deleted as well. Since Kubernetes 1.35, the effect `None` is only informational. If
    `time_added`, an RFC 3339 timestamp, is None, the server sets the time when the taint is added.
    """

    key: str = required(default="")
    effect: str = required(default="")
    value: str = ""
    time_added: str | None = None


@dataclass(frozen=True, slots=True)
class Device:
    """A device. Attributes and capacities without a domain belong to the driver's domain.

    `node_allocatable_resources` (alpha in 1.37) and `node_allocatable_resource_mappings` (alpha,
    only in 1.36) are kept as they are.
    """

    name: str = required(default="")
    attributes: Mapping[str, DeviceAttribute] = field(default_factory=dict, hash=False)
    capacity: Mapping[str, DeviceCapacity] = field(default_factory=dict, hash=False)
    consumes_counters: tuple[DeviceCounterConsumption, ...] = ()
    node_name: str | None = None
    node_selector: NodeSelector | None = None
    all_nodes: bool | None = None
    taints: tuple[DeviceTaint, ...] = ()
    binds_to_node: bool | None = None
    binding_conditions: tuple[str, ...] = ()
    binding_failure_conditions: tuple[str, ...] = ()
    allow_multiple_allocations: bool | None = None
    node_allocatable_resources: Any = field(default=None, hash=False)
    node_allocatable_resource_mappings: Any = field(default=None, hash=False)


@dataclass(frozen=True, slots=True)
class ResourceSliceSpec:
    """Devices of one driver and pool, and the nodes that can access them.

    Exactly one of `node_name`, `node_selector`, `all_nodes` and `per_device_node_selection` is set.
    """

    driver: str = required(default="")
    pool: ResourcePool = field(default_factory=ResourcePool, metadata=REQUIRED)
    node_name: str | None = None
    node_selector: NodeSelector | None = None
    all_nodes: bool | None = None
    devices: tuple[Device, ...] | None = None
    per_device_node_selection: bool | None = None
    shared_counters: tuple[CounterSet, ...] | None = None
    partition_type_attribute: str | None = None
    skip_node_operations: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True)
class ResourceSlice:
    """A part of the devices that a driver publishes."""

    metadata: ObjectMeta = field(default_factory=ObjectMeta)
    spec: ResourceSliceSpec = field(default_factory=ResourceSliceSpec, metadata=REQUIRED)
    api_version: str = "resource.k8s.io/v1"
    kind: str = "ResourceSlice"


@dataclass(frozen=True, slots=True)
class ResourceSliceList:
    """A list of slices with its resource version."""

    metadata: ListMeta = field(default_factory=ListMeta)
    items: tuple[ResourceSlice, ...] = field(default=(), metadata=REQUIRED)
    api_version: str = "resource.k8s.io/v1"
    kind: str = "ResourceSliceList"
