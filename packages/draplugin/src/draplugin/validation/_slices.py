"""Validation rules of ResourceSlice.

Source: k8s.io/kubernetes/pkg/apis/resource/validation at v1.37 and v1.38.
"""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from functools import partial

from draplugin.api import _formats as formats
from draplugin.api import _limits as limits
from draplugin.api._codec import encode
from draplugin.api.slice import (
    Counter,
    Device,
    DeviceAttribute,
    DeviceTaint,
    ResourcePool,
    ResourceSlice,
    ResourceSliceSpec,
)

from ._capacity import check_not_negative, check_request_policy
from ._devices import check_effect, check_node_selector
from ._findings import FORBIDDEN, INVALID, REQUIRED, TOO_LONG, TOO_MANY, UNSUPPORTED, Field
from ._names import check_driver_name, check_metadata, check_qualified_name

_MAX_VALUES = 48
_MAX_COUNTERS = 32
_MAX_COUNTER_SETS = 8
_MAX_CONSUMED_COUNTER_SETS = 2
_MAX_BINDING_CONDITIONS = 4
#: The attribute fields that contain lists, and the first Kubernetes version that knows them.
LIST_KINDS = frozenset({"ints", "bools", "strings", "versions"})
LISTS_SINCE = (1, 36)
# The first version in which the feature gate for lists is on by default.
_LISTS_BY_DEFAULT = (1, 38)
_MAX_POOL_NAME_BYTES = 253
_LONG_NUMBER = re.compile(r"(?:^|\.)[0-9]{19,}(?:\.|$)")


def check_resource_slice(field: Field, obj: ResourceSlice) -> None:
    """Validate a ResourceSlice."""
    check_metadata(field.at("metadata"), obj.metadata, namespaced=False)
    spec = obj.spec
    subfield = field.at("spec")
    check_driver_name(subfield.at("driver"), spec.driver)
    _check_pool(subfield.at("pool"), spec.pool)
    _check_node_selection(subfield, spec)
    if field.server >= (1, 38):  # before, the server drops the field by default
        _check_skipped_operations(subfield.at("skipNodeOperations"), spec.skip_node_operations)
    if spec.shared_counters is not None and spec.devices is not None:
        subfield.add(INVALID, "must have only one of sharedCounters and devices")
    devices = spec.devices or ()
    has_advanced_features = any(
        device.taints
        or device.consumes_counters
        or any(_lists(field, attribute) for attribute in device.attributes.values())
        for device in devices
    )
    subfield.at("devices").check_items(
        devices,
        limits.MAX_DEVICES_WITH_TAINTS if has_advanced_features else limits.MAX_DEVICES,
        partial(_check_device, bool(spec.per_device_node_selection)),
        key=lambda device: device.name,
        declarative=False,
    )
    counter_sets = spec.shared_counters or ()
    subfield.at("sharedCounters").check_items(
        counter_sets,
        _MAX_COUNTER_SETS,
        lambda item_field, item: _check_counters(item_field, "name", item.name, item.counters),
        key=lambda item: item.name,
    )


def _check_skipped_operations(field: Field, operations: Sequence[str]) -> None:
    known = ("NodePrepareResources", "NodeUnprepareResources", "*")
    for index, operation in enumerate(operations):
        if operation not in known:
            field.at(index).add(UNSUPPORTED, f"must be one of {', '.join(known)}")
    field.check_unique(operations)
    if set(operations) & set(known) == {"NodePrepareResources"}:
        field.add(INVALID, "must also contain NodeUnprepareResources")


def _check_pool(field: Field, pool: ResourcePool) -> None:
    name = field.at("name")
    if not pool.name:
        name.add(REQUIRED, "must be set")
    else:
        if len(pool.name.encode()) > _MAX_POOL_NAME_BYTES:
            name.add(TOO_LONG, f"must be at most {_MAX_POOL_NAME_BYTES} bytes")
        for part in pool.name.split("/"):
            name.invalid(formats.subdomain_problems(part))
    if pool.resource_slice_count <= 0:
        field.at("resourceSliceCount").add(INVALID, "must be greater than zero")
    if pool.generation < 0:
        field.at("generation").add(INVALID, "must not be negative")


def _check_node_selection(field: Field, spec: ResourceSliceSpec) -> None:
    count = _count_selections(field, spec)
    count += _check_flag(field.at("perDeviceNodeSelection"), spec.per_device_node_selection)
    if spec.node_selector is not None and len(spec.node_selector.node_selector_terms) != 1:
        terms = field.at("nodeSelector", "nodeSelectorTerms")
        terms.add(INVALID, "must have exactly one term")
    if count != 1:
        text = "must have exactly one of nodeName, nodeSelector, allNodes, perDeviceNodeSelection"
        field.add(INVALID if count else REQUIRED, text)


def _count_selections(field: Field, item: ResourceSliceSpec | Device) -> int:
    """Check the fields that select nodes, and return how many are set."""
    count = _check_flag(field.at("allNodes"), item.all_nodes)
    if item.node_name == "":
        field.at("nodeName").add(INVALID, "must be omitted or not empty")
    elif item.node_name is not None:
        field.at("nodeName").invalid(formats.subdomain_problems(item.node_name))
        count += 1
    if item.node_selector is not None:
        check_node_selector(field.at("nodeSelector"), item.node_selector, label_values=True)
        count += 1
    return count


def _check_flag(field: Field, value: bool | None) -> int:
    if value is False:
        field.add(INVALID, "must be omitted or true")
    return int(bool(value))


def _check_device(per_device: bool, field: Field, device: Device) -> None:
    field.at("name").invalid(formats.label_problems(device.name))
    count = len(device.attributes) + len(device.capacity)
    most = limits.MAX_ATTRIBUTES_AND_CAPACITIES
    if count > most:
        field.add(INVALID, f"must have at most {most} attributes and capacities together")
    lists = [_lists(field, attribute) for attribute in device.attributes.values()]
    if sum(sum(map(len, found.values())) if found else 1 for found in lists) > _MAX_VALUES:
        field.add(INVALID, f"must have at most {_MAX_VALUES} attribute values")
    for name, attribute in device.attributes.items():
        check_qualified_name(field.at("attributes"), name)
        _check_attribute(field.at("attributes", f"[{name}]"), attribute)
    for name, capacity in device.capacity.items():
        check_qualified_name(field.at("capacity"), name)
        policy = field.at("capacity", f"[{name}]", "requestPolicy")
        if capacity.request_policy is not None and device.allow_multiple_allocations:
            check_request_policy(policy, capacity.request_policy, capacity.value)
        elif capacity.request_policy is not None:
            policy.add(FORBIDDEN, "needs allowMultipleAllocations")
    taints = field.at("taints")
    taints.check_items(device.taints, limits.MAX_TAINTS, _check_taint, declarative=False)
    field.at("consumesCounters").check_items(
        device.consumes_counters,
        _MAX_CONSUMED_COUNTER_SETS,
        lambda item_field, item: _check_counters(
            item_field, "counterSet", item.counter_set, item.counters
        ),
        key=lambda item: item.counter_set,
    )
    _check_device_node_selection(field, device, per_device)
    _check_binding_conditions(field, device)


def _lists(field: Field, attribute: DeviceAttribute) -> Mapping[str, Sequence[object]]:
    """Return the lists of an attribute by JSON name, unless the server drops them by default."""
    found = {
        "ints": attribute.int_values,
        "bools": attribute.bool_values,
        "strings": attribute.string_values,
        "versions": attribute.version_values,
    }
    is_kept = field.server >= _LISTS_BY_DEFAULT
    return {name: items for name, items in found.items() if is_kept and items is not None}


def _check_attribute(field: Field, attribute: DeviceAttribute) -> None:
    string = attribute.string_value
    version = attribute.version_value
    singles = (attribute.int_value, attribute.bool_value, string, version)
    lists = _lists(field, attribute)
    count = sum(value is not None for value in singles)
    if count + len(lists) != 1 or not (count or any(lists.values())):
        is_dropped = encode(attribute).keys() & LIST_KINDS and not lists
        hint = "; a list needs the feature gate DRAListTypeAttributes, or Kubernetes 1.38"
        field.add(
            INVALID, f"must have exactly one value{hint if is_dropped else ''}", declarative=True
        )
    if version is not None:
        _check_version(field.at("version"), version)
    if string is not None:
        _check_length(field.at("string"), string)
    for name, items in lists.items():
        if not items:
            field.at(name).add(INVALID, "must not be empty")
        for index, item in enumerate(items):
            if name == "strings":
                _check_length(field.at(name, index), str(item), declarative=True)
            elif name == "versions":
                _check_version(field.at(name, index), str(item))


def _check_version(field: Field, version: str) -> None:
    numbered_parts = version.partition("+")[0].split("-", 1)
    if not formats.SEMVER.match(version):
        field.add(INVALID, "must be a semantic version (semver.org 2.0.0), such as 1.2.0")
    elif field.server >= (1, 38) and any(map(_LONG_NUMBER.search, numbered_parts)):
        field.add(INVALID, "must have at most 18 digits in each number")
    _check_length(field, version)


def _check_length(field: Field, value: str, *, declarative: bool = False) -> None:
    if len(value.encode()) > limits.MAX_VALUE_BYTES:
        text = f"must be at most {limits.MAX_VALUE_BYTES} bytes"
        field.add(TOO_LONG, text, declarative=declarative)


def _check_taint(field: Field, taint: DeviceTaint) -> None:
    field.at("key").invalid(formats.key_problems(taint.key) if taint.key else ["must not be empty"])
    field.at("value").invalid(formats.value_problems(taint.value))
    if taint.effect:
        check_effect(field.at("effect"), taint.effect)
    else:
        field.at("effect").add(REQUIRED, "must be set", declarative=True)


def _check_counters(field: Field, name: str, value: str, counters: Mapping[str, Counter]) -> None:
    """Validate the name of a counter set, and the number and names of its counters.

    `value` is the name of the set, and `name` is the JSON field that contains it.
    """
    if value:
        field.at(name).invalid(formats.label_problems(value), declarative=True)
    else:
        field.at(name).add(REQUIRED, "must be set", declarative=True)
    if not counters:
        field.at("counters").add(REQUIRED, "must not be empty", declarative=True)
    for counter, amount in counters.items():
        is_consumption = name == "counterSet"
        if is_consumption and not amount.value and field.server >= (1, 38):
            hint = "valueFrom needs the feature gate DRASharedConsumableCapacity"
            text = f"must have a value; {hint}"
            field.at("counters", f"[{counter}]").add(INVALID, text, declarative=True)
        check_not_negative(field.at("counters", f"[{counter}]", "value"), amount.value)
    if len(counters) > _MAX_COUNTERS:
        field.at("counters").add(TOO_MANY, f"must have at most {_MAX_COUNTERS} items")
        return
    for counter in counters:
        field.at("counters").invalid(formats.label_problems(counter), declarative=True)


def _check_device_node_selection(field: Field, device: Device, per_device: bool) -> None:
    if not per_device:
        selections = (device.node_name, device.node_selector, device.all_nodes)
        if any(selection is not None for selection in selections):
            field.add(INVALID, "must not select nodes unless the slice has perDeviceNodeSelection")
        return
    count = _count_selections(field, device)
    selector = device.node_selector
    if field.server >= (1, 38) and selector and len(selector.node_selector_terms) != 1:
        field.at("nodeSelector", "nodeSelectorTerms").add(INVALID, "must have exactly one term")
    if count != 1:
        reason = INVALID if count else REQUIRED
        field.add(reason, "must have exactly one of nodeName, nodeSelector and allNodes")


def _check_binding_conditions(field: Field, device: Device) -> None:
    success = device.binding_conditions
    failure = device.binding_failure_conditions
    for name, items, counterpart in (
        ("bindingConditions", success, failure),
        ("bindingFailureConditions", failure, success),
    ):
        subfield = field.at(name)
        subfield.check_items(
            items,
            _MAX_BINDING_CONDITIONS,
            lambda item_field, name: item_field.invalid(formats.key_problems(name)),
        )
        subfield.check_unique(items)
        if counterpart and not items:
            text = "bindingConditions and bindingFailureConditions must be set together"
            subfield.add(INVALID, text)
    for index, item in enumerate(failure):
        if item in success:
            subfield = field.at("bindingFailureConditions", index)
            subfield.add(INVALID, "must not be one of the bindingConditions")
