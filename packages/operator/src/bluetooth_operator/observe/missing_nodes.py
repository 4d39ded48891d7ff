"""Notes since when each connected input device has had no input node."""

from __future__ import annotations

from collections.abc import Mapping

from bluezclient import Address, Device, State, classify
from uinputrelay import Observed


class MissingNodes:
    """Each connection has no nodes at its beginning and its end, so only time shows a fault."""

    def __init__(self) -> None:
        self._since: Mapping[Address, float] = {}

    def since(self, bluez: State, relay: Observed | None, now: float) -> Mapping[Address, float]:
        """The time of each such device, in seconds since the epoch."""
        without_node = {
            state.address
            for state in (relay.peripherals if relay else ())
            if not state.error and not any(node.connected for node in state.nodes)
        }
        self._since = {
            device.address: min(self._since.get(device.address, now), now)
            for device in bluez.devices.values()
            if device.connected and device.address.colons in without_node and _is_for_input(device)
        }
        return self._since


def _is_for_input(device: Device) -> bool:
    """Headphones and phones can have buttons too, and be connected without them."""
    profiles = classify.profile_flags(device.uuids)
    return "input" in profiles and profiles.isdisjoint({"audioSink", "audioSource"})
