"""ResourceSlices with their devices, and the DeviceTaintRules that taint those devices."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any, NamedTuple

from ..objects import GROUP, Object
from .metadata import Metadata, at
from .taints import Taint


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
    # A rule without a selector taints no device.
    has_selector: bool
    # The fields of the selector. None matches every device.
    driver: str | None
    pool: str | None
    device: str | None

    @classmethod
    def parse(cls, item: Object) -> TaintRule:
        """Parse a DeviceTaintRule.

        An empty selector matches every device. Kubernetes 1.38 spells that as `all: true`.
        """
        spec = at(item, "spec")
        selector = at(spec, "deviceSelector")
        return cls(
            taint=Taint.parse(at(spec, "taint"), Metadata.parse(item).name),
            has_selector=spec.get("deviceSelector") is not None,
            driver=selector.get("driver"),
            pool=selector.get("pool"),
            device=selector.get("device"),
        )

    def applies_to(self, pool: str, device: str) -> bool:
        """Return whether the rule taints a device of this driver."""
        is_in_pool = self.driver in (None, GROUP) and self.pool in (None, pool)
        return self.has_selector and is_in_pool and self.device in (None, device)
