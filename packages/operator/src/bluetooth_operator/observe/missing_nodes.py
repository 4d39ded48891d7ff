"""Tracks since when a connected input device has been without a /dev/input/eventN node."""

from __future__ import annotations

from collections.abc import Mapping

from bluezclient import Address, Device, State, classify
from uinputrelay import Observed

from ..world import MissingInputNode


class MissingNodes:
    """Tracks the input devices that are connected, but for which the kernel has no input node.

    Every connection is briefly without input nodes when it begins and when it ends. So only the
    duration of this state shows a fault.
    """

    def __init__(self) -> None:
        # The times in these records are those of the monotonic clock.
        self._missing: Mapping[Address, MissingInputNode] = {}
        # For each device address: how many connections in a row were without an input node.
        self._connections: dict[str, int] = {}

    def observe(
        self, bluez: State, relay: Observed | None, now: float, steady: float
    ) -> Mapping[Address, MissingInputNode]:
        """Return the connected input devices that have no evdev node, and since when.

        Audio devices and devices for which the relay reports an error are left out. `now` is in
        seconds since the epoch. Durations are measured with the monotonic time `steady`, so a step
        of the system time changes none. The result is empty while the relay is unavailable.
        """
        self._connections = {
            state.address: self._connections.get(state.address, 0)
            for state in (relay.peripherals if relay else ())
            if not state.error and not any(node.connected for node in state.nodes)
        }
        self._missing = {
            device.address: self._record(device.address, steady)
            for device in bluez.devices.values()
            if device.connected
            and device.address.colons in self._connections
            and needs_input_node(device)
        }
        return {
            address: MissingInputNode(now - (steady - missing.since), missing.earlier)
            for address, missing in self._missing.items()
        }

    def _record(self, address: Address, steady: float) -> MissingInputNode:
        """Return since when a connected device has lacked an evdev node, and how often before.

        The second value counts its earlier connections in a row without such a node. The first call
        during a connection adds that connection to the count.
        """
        if (known := self._missing.get(address)) is not None:
            return known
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
