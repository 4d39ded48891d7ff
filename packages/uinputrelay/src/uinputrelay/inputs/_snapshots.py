"""Read the snapshot of each input node once, after udev has applied its rules to the node."""

from __future__ import annotations

from collections.abc import Callable, Iterable

from ..snapshot import Snapshot
from ._discovery import InputNode
from ._source import snapshot_of

UDEV_TIMEOUT = 1.0  # s; after this time a snapshot is read even if udev has not applied its rules


class InputSnapshots:
    """Reads and remembers snapshots. ``schedule`` requests a reconcile after a delay (s)."""

    def __init__(self, schedule: Callable[[float], None], clock: Callable[[], float]) -> None:
        self._schedule = schedule
        self._clock = clock
        self._first_seen: dict[str, float] = {}
        self._snapshots: dict[str, Snapshot] = {}

    def set_existing(self, nodes: Iterable[InputNode]) -> None:
        """Set the existing input nodes, and forget all others."""
        now = self._clock()
        self._first_seen = {
            node.sysfs_path: self._first_seen.get(node.sysfs_path, now) for node in nodes
        }
        self._snapshots = {k: s for k, s in self._snapshots.items() if k in self._first_seen}

    def get(self, node: InputNode) -> Snapshot | None:
        """Return the snapshot of a node, or None while udev has not applied its rules.

        Raises OSError, WrongDeviceError or InvalidValueError if it cannot be read.
        """
        if node.sysfs_path not in self._snapshots:
            if not node.settled and not self.has_existed(node, UDEV_TIMEOUT):
                return None
            self._snapshots[node.sysfs_path] = snapshot_of(node.path, node.identity)
        return self._snapshots[node.sysfs_path]

    def age(self, node: InputNode) -> float:
        """Return for how many seconds a node has existed."""
        return self._clock() - self._first_seen[node.sysfs_path]

    def has_existed(self, node: InputNode, seconds: float) -> bool:
        """Return whether a node has existed for this time. If not, reconcile as soon as it has."""
        left = seconds - self.age(node)
        if left > 0:
            self._schedule(left)
        return left <= 0
