"""Find the devices that nobody has used for their ``idle_timeout``."""

from __future__ import annotations

from collections.abc import Iterable, Mapping

from ..model import DesiredPeripheral, MirrorId
from ._node import MirroredNode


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
        unwatched = {n.address for n in self._nodes.values() if n.input_node and not n.is_watched}
        watched = [n for n in self._nodes.values() if n.is_watched and n.address not in unwatched]
        used = {node.address: now for node in watched if node.was_used()}
        self._last_use = {n.address: self._last_use.get(n.address, now) for n in watched} | used
        self._looked_at = now

    def keep_only_watched(self) -> None:
        """Forget the devices that have disconnected, or are not watched any more."""
        watched = {node.address for node in self._nodes.values() if node.is_watched}
        self._last_use = {k: at for k, at in self._last_use.items() if k in watched}

    def among(self, peripherals: Iterable[DesiredPeripheral]) -> set[str]:
        """Return the addresses of the peripherals that were unused for their ``idle_timeout``."""
        return {
            each.address
            for each in peripherals
            if each.address in self._last_use
            and 0 < each.idle_timeout <= self._looked_at - self._last_use[each.address]
        }
