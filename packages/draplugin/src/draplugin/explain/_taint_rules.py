"""Add the taints of DeviceTaintRules to the devices that they select.

A rule has the same form in v1alpha3, v1beta2 and v1. In Kubernetes 1.33 and 1.34, its selector can
also name a DeviceClass and contain CEL selectors (k8s.io/api/resource/v1alpha3).
Rules: k8s.io/dynamic-resource-allocation/resourceslice/tracker `applyPatches`.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import replace
from typing import Any

from draplugin.api import DeviceClass, ResourceSlice
from draplugin.api._codec import decode
from draplugin.api.slice import Device, DeviceTaint
from draplugin.cel import Version

from ._matching import evaluate, selector_input
from ._workloads import items_at, mapping_at


def completed(obj: Mapping[str, Any], server: Version) -> Mapping[str, Any]:
    """Give a rule without a selector the empty selector, if this version's scheduler treats it so.

    The API says that such a rule selects no device. Before 1.37, the scheduler applies it to all.
    """
    spec = mapping_at(obj, "spec")
    is_incomplete = obj.get("kind") == "DeviceTaintRule" and spec.get("deviceSelector") is None
    if is_incomplete and server < (1, 37):
        return {**obj, "spec": {**spec, "deviceSelector": {}}}
    return obj


def apply_rules(
    resource_slice: ResourceSlice,
    rules: Iterable[Mapping[str, Any]],
    classes: Mapping[str, DeviceClass],
) -> ResourceSlice:
    """Return the slice with the taints of the rules."""
    for rule in rules:
        resource_slice = _tainted(resource_slice, mapping_at(rule, "spec"), classes)
    return resource_slice


def _tainted(
    resource_slice: ResourceSlice, rule: Mapping[str, Any], classes: Mapping[str, DeviceClass]
) -> ResourceSlice:
    spec = resource_slice.spec
    selector = rule.get("deviceSelector")
    # A rule without a selector selects no device; an empty selector selects all.
    if not isinstance(selector, Mapping):
        return resource_slice

    def allows(field: str, value: str) -> bool:
        return selector.get(field) in (None, value)

    expressions = _expressions(selector, classes)
    if expressions is None or not (
        allows("driver", spec.driver) and allows("pool", spec.pool.name)
    ):
        return resource_slice

    def selects(device: Device) -> bool:
        # An expression that fails for a device does not select it.
        return allows("device", device.name) and all(
            evaluate(expression, selector_input(spec.driver, device)) is True
            for expression in expressions
        )

    taint = decode(DeviceTaint, rule.get("taint"))[0]
    devices = tuple(
        replace(device, taints=(*device.taints, taint)) if selects(device) else device
        for device in spec.devices or ()
    )
    return replace(resource_slice, spec=replace(spec, devices=devices))


def _expressions(
    selector: Mapping[str, Any], classes: Mapping[str, DeviceClass]
) -> list[str] | None:
    """Return the CEL expressions of a rule and of its class, or None if that class is missing."""
    own = [
        str(mapping_at(item, "cel").get("expression")) for item in items_at(selector, "selectors")
    ]
    name = selector.get("deviceClassName")
    if name is None:
        return own
    device_class = classes.get(str(name))
    if device_class is None:
        return None
    return [*(item.expression for item in device_class.spec.selectors), *own]
