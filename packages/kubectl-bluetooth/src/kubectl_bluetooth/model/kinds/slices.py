"""ResourceSlices with their devices, and the DeviceTaintRules that taint those devices."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any, NamedTuple

from ..names import GROUP
from ..selectors import Verdict, verdict
from .claims import DeviceClass, selectors_of
from .metadata import Metadata, Object, at
from .taints import Taint

# The longest value of a device attribute in a ResourceSlice, in bytes.
MAX_NAME = 64


def _value(typed: Object) -> object:
    """Return the value of an attribute such as {"bool": true}. A list becomes a hashable tuple."""
    value = next(iter(typed.values()), None)
    return tuple(value) if isinstance(value, list) else value


class Device(NamedTuple):
    """One device of a ResourceSlice."""

    name: str
    # The values of the attributes, without their types.
    attributes: Mapping[str, Any]
    taints: tuple[Taint, ...]

    @classmethod
    def parse(cls, device: Object) -> Device:
        """Parse one entry of `devices`."""
        attributes = {name: _value(typed) for name, typed in at(device, "attributes").items()}
        return cls(device["name"], attributes, tuple(map(Taint.parse, at(device, "taints"))))


class Slice(NamedTuple):
    """A ResourceSlice of this driver."""

    node: str
    pool: str
    # The devices, in the order in which the scheduler allocates them.
    devices: tuple[Device, ...]

    @classmethod
    def parse(cls, item: Object) -> Slice:
        """Parse a ResourceSlice."""
        spec = at(item, "spec")
        devices = tuple(map(Device.parse, at(spec, "devices")))
        return cls(spec.get("nodeName", ""), at(spec, "pool").get("name", ""), devices)


class TaintRule(NamedTuple):
    """A DeviceTaintRule."""

    taint: Taint
    selects_nothing: bool
    # The fields of the selector. None matches every device.
    driver: str | None
    pool: str | None
    device: str | None
    # Only Kubernetes 1.34 and earlier have these two fields.
    device_class: str | None
    selectors: tuple[str, ...]

    @classmethod
    def parse(cls, item: Object) -> TaintRule:
        """Parse a DeviceTaintRule.

        An empty selector matches every device. Kubernetes 1.38 spells that as `all: true`.
        Before 1.37, which is the first release with this kind in v1, so does a missing selector
        (`applyPatches` in k8s.io/dynamic-resource-allocation/resourceslice/tracker).
        """
        spec = at(item, "spec")
        selector = at(spec, "deviceSelector")
        is_old = item.get("apiVersion", "").endswith(("/v1alpha3", "/v1beta2"))
        return cls(
            taint=Taint.parse(at(spec, "taint"), Metadata.parse(item).name),
            selects_nothing=spec.get("deviceSelector") is None and not is_old,
            driver=selector.get("driver"),
            pool=selector.get("pool"),
            device=selector.get("device"),
            device_class=selector.get("deviceClassName"),
            selectors=selectors_of(selector),
        )

    def verdict(self, pool: str, device: Device, classes: Mapping[str, DeviceClass]) -> Verdict:
        """Return whether the rule selects a device of this driver. Only MATCHES adds the taint."""
        is_in_pool = self.driver in (None, GROUP) and self.pool in (None, pool)
        if self.selects_nothing or not is_in_pool or self.device not in (None, device.name):
            return Verdict.EXCLUDES
        if self.device_class is None:
            return verdict(self.selectors, device.attributes)
        if self.device_class not in classes:
            return Verdict.EXCLUDES
        return verdict((*classes[self.device_class].selectors, *self.selectors), device.attributes)


def as_attribute(name: str) -> str:
    """Cut a device name to the size of a ResourceSlice attribute, as the operator does."""
    return name.encode()[:MAX_NAME].decode(errors="ignore")
