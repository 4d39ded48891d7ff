"""Notes since when each connected input device has had no input node."""

from __future__ import annotations

from collections.abc import Mapping

from bluezclient import Address, Device, State, classify
from uinputrelay import Observed

from ..world import MissingInputNode


class MissingNodes:
    """Each connection has no nodes at its beginning and its end, so only time shows a fault."""

    def __init__(self) -> None:
        self._missing: Mapping[Address, MissingInputNode] = {}
        self._connections: dict[str, int] = {}  # without a node, in a row

    def observe(
        self, bluez: State, relay: Observed | None, now: float
    ) -> Mapping[Address, MissingInputNode]:
        """Each such device. `now` is in seconds since the epoch."""
        self._connections = {
            state.address: self._connections.get(state.address, 0)
            for state in (relay.peripherals if relay else ())
            if not state.error and not any(node.connected for node in state.nodes)
        }
        self._missing = {
            device.address: self._noted(device.address, now)
            for device in bluez.devices.values()
            if device.connected
            and device.address.colons in self._connections
            and _needs_one(device)
        }
        return self._missing

    def _noted(self, address: Address, now: float) -> MissingInputNode:
        if (known := self._missing.get(address)) is not None:
            return MissingInputNode(min(known.since, now), known.earlier)
        self._connections[address.colons] += 1
        return MissingInputNode(now, self._connections[address.colons] - 1)


def _needs_one(device: Device) -> bool:
    """Headphones and phones can have buttons too, and be connected without them."""
    profiles = classify.profile_flags(device.uuids)
    is_audio = not profiles.isdisjoint({"audioSink", "audioSource"})
    return device.bonded and "input" in profiles and not is_audio
