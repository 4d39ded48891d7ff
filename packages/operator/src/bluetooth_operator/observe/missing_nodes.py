"""Tracks since when a connected input device has been without a /dev/input/eventN node."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from pathlib import Path

from bluezclient import Address, Device, State, classify
from uinputrelay import Observed

from ..world import MissingInputNode
from .hid_drivers import HID_BUS, driver_of

# An ordinary connection has its input nodes sooner, so it causes no access to sysfs.
_READ_DRIVER_AFTER = 5.0  # seconds


class MissingNodes:
    """Tracks the input devices that are connected, but for which the kernel has no input node.

    Every connection is briefly without input nodes when it begins and when it ends. So only the
    duration of this state shows a fault.
    """

    def __init__(self, hid_bus: Path = HID_BUS) -> None:
        self._hid_bus = hid_bus
        # The times in these records are those of the monotonic clock.
        self._missing: Mapping[Address, MissingInputNode] = {}
        # For each device address: how many connections in a row were without an input node.
        self._connections: dict[str, int] = {}

    def observe(
        self, bluez: State, relay: Observed | None, now: float, steady: float
    ) -> Mapping[Address, MissingInputNode]:
        """Return the connected input devices that have no evdev node, and since when.

        Left out are audio devices, devices for which the relay reports an error, and devices whose
        node waits for udev. `now` is in seconds since the epoch. Durations are measured with the
        monotonic time `steady`, so a step of the system time changes none. The result is empty
        while the relay is unavailable.
        """
        self._connections = {
            state.address: self._connections.get(state.address, 0)
            for state in (relay.peripherals if relay else ())
            if not (state.error or state.waits_for_udev)
            and not any(node.connected for node in state.nodes)
        }
        self._missing = {
            device.address: self._record(device, steady)
            for device in bluez.devices.values()
            if device.connected
            and device.address.colons in self._connections
            and needs_input_node(device)
        }
        return {
            address: replace(missing, since=now - (steady - missing.since))
            for address, missing in self._missing.items()
        }

    def _record(self, device: Device, steady: float) -> MissingInputNode:
        """Return since when a connected device has lacked an evdev node, and how often before.

        The second value counts its earlier connections in a row without such a node. The first call
        during a connection adds that connection to the count.
        """
        address = device.address
        if (known := self._missing.get(address)) is not None:
            if steady < known.since + _READ_DRIVER_AFTER:
                return known
            driver = driver_of(device, self._hid_bus)
            if driver is known.driver:
                return known
            return replace(known, driver=driver, driver_after=steady - known.since)
        self._connections[address.colons] += 1
        return MissingInputNode(steady, self._connections[address.colons] - 1)


def needs_input_node(device: Device) -> bool:
    """Return whether a device is expected to have an input node whenever it is connected.

    Audio devices are not. Headphones and phones can offer the input profile for their buttons, and
    be connected without it.
    """
    profiles = classify.profile_flags(device.uuids)
    is_audio = not profiles.isdisjoint({"audioSink", "audioSource"})
    return device.bonded and "input" in profiles and not is_audio
