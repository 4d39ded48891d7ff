"""Find the devices that nobody has used for their ``idle_timeout``."""

from __future__ import annotations

from collections.abc import Iterable, Mapping

from .._model import DesiredPeripheral, MirrorId
from .node import MirroredNode


class IdleDevices:
    """Records when a person last used each device, to find the idle devices.

    ``nodes`` is the engine's own mapping, not a copy. A device counts as used if one of its input
    nodes cannot be watched.
    """

    def __init__(self, nodes: Mapping[MirrorId, MirroredNode]) -> None:
        self._nodes = nodes
        self._last_use: dict[str, float] = {}
        self._looked_at = 0.0

    def look(self, now: float) -> None:
        """Note which devices were used since the last call. ``now`` is in seconds."""
        unwatched = {
            node.address for node in self._nodes.values() if node.input_node and not node.is_watched
        }
        watched = [
            node
            for node in self._nodes.values()
            if node.is_watched and node.address not in unwatched
        ]
        used = {node.address: now for node in watched if node.was_used()}
        self._last_use = {
            node.address: self._last_use.get(node.address, now) for node in watched
        } | used
        self._looked_at = now

    def keep_only_watched(self) -> None:
        """Forget the devices that have disconnected, or are not watched any more."""
        watched = {node.address for node in self._nodes.values() if node.is_watched}
        self._last_use = {
            address: used_at for address, used_at in self._last_use.items() if address in watched
        }

    def among(self, peripherals: Iterable[DesiredPeripheral]) -> set[str]:
        """Return the addresses of the peripherals that were unused for their ``idle_timeout``."""
        return {
            peripheral.address
            for peripheral in peripherals
            if peripheral.address in self._last_use
            and 0 < peripheral.idle_timeout <= self._looked_at - self._last_use[peripheral.address]
        }
