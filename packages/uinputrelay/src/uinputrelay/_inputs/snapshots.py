"""Read the snapshot of each input node, after udev has applied its rules to the node.

The rules can change its keys and axes, or load a driver that replaces it. A node that already
matches a known fingerprint does not wait for the rules, because a device that wakes may type at
once. A node is read again when udev handles it again, as ``udevadm trigger`` makes it do after a
change of the hwdb.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable
from dataclasses import replace

from .._snapshot import Snapshot
from .discovery import InputNode
from .source import snapshot_of

UDEV_TIMEOUT = 10.0  # s; after this time a snapshot is read even if udev has not applied its rules
SETTLE = 1.0  # s after the last message about a node; udev changes its keys one at a time


class InputSnapshots:
    """Reads and remembers snapshots. ``schedule`` requests a reconcile after a delay (s)."""

    def __init__(self, schedule: Callable[[float], None], clock: Callable[[], float]) -> None:
        self._schedule = schedule
        self._clock = clock
        self._first_seen: dict[str, float] = {}
        self._snapshots: dict[str, Snapshot] = {}
        self._early: dict[str, Snapshot] = {}
        self._due: dict[str, float] = {}
        self._changed: set[str] = set()

    def set_existing(self, nodes: Iterable[InputNode]) -> None:
        """Set the existing input nodes, and forget all others."""
        now = self._clock()
        self._first_seen = {
            node.sysfs_path: self._first_seen.get(node.sysfs_path, now) for node in nodes
        }
        self._snapshots = {
            path: snapshot for path, snapshot in self._snapshots.items() if path in self._first_seen
        }
        self._early = {
            path: snapshot for path, snapshot in self._early.items() if path in self._first_seen
        }
        self._due = {path: due for path, due in self._due.items() if path in self._first_seen}

    def read_again(self, sysfs_paths: Iterable[str]) -> None:
        """Schedule the nodes with these paths to be read again after SETTLE seconds.

        Nodes that have no snapshot yet are ignored.
        """
        for path in self._snapshots.keys() & set(sysfs_paths):
            self._due[path] = self._clock() + SETTLE

    def get(self, node: InputNode, known: Collection[str] = ()) -> Snapshot | None:
        """Return the snapshot of a node, or None while it waits for udev.

        A node whose fingerprint is in ``known`` does not wait. Raises OSError, WrongDeviceError or
        InvalidValueError if the node cannot be read.
        """
        path = node.sysfs_path
        if path not in self._snapshots:
            if not node.settled and not self.has_existed(node, UDEV_TIMEOUT):
                return self._before_udev(node, known) if known else None
            self._snapshots[path] = snapshot = snapshot_of(node.path, node.identity)
            if self._early.pop(path, snapshot).fingerprint != snapshot.fingerprint:
                self._changed.add(path)
        elif path in self._due:
            self._refresh(node)
        if known and self._snapshots[path].fingerprint not in known:
            self._look_for_known(node, known)
        return self._snapshots[path]

    def _look_for_known(self, node: InputNode, known: Collection[str]) -> None:
        """Read a young node again, and keep the result if it now has a known fingerprint.

        The first snapshot can be incomplete, because hid-microsoft adds EV_FF after it has
        registered the node (ms_probe). Such a node would count as another device and replace the
        mirror that a pod is using.
        """
        if self.age(node) >= UDEV_TIMEOUT:
            return
        path = node.sysfs_path
        found = snapshot_of(node.path, node.identity)
        if found.fingerprint in known:
            self._snapshots[path] = _as_first_reported(found, self._snapshots[path])
            self._changed.add(path)

    def _refresh(self, node: InputNode) -> None:
        path = node.sysfs_path
        known = self._snapshots[node.sysfs_path]
        if (left := self._due[path] - self._clock()) > 0:
            self._schedule(left)
            return
        found = snapshot_of(node.path, node.identity)
        del self._due[path]
        if found.fingerprint != known.fingerprint:
            self._snapshots[path] = _as_first_reported(found, known)
            self._changed.add(path)

    def _before_udev(self, node: InputNode, known: Collection[str]) -> Snapshot | None:
        snapshot = self._early.get(node.sysfs_path) or snapshot_of(node.path, node.identity)
        if snapshot.fingerprint not in known:
            return None
        self._early[node.sysfs_path] = snapshot
        return snapshot

    def take_changed(self) -> set[str]:
        """Return the sysfs paths of the nodes whose fingerprint has changed since the last call."""
        changed = self._changed
        self._changed = set()
        return changed

    def age(self, node: InputNode) -> float:
        """Return for how many seconds a node has existed."""
        return self._clock() - self._first_seen[node.sysfs_path]

    def has_existed(self, node: InputNode, seconds: float) -> bool:
        """Return whether a node has existed for this time. If not, reconcile as soon as it has."""
        left = seconds - self.age(node)
        if left > 0:
            self._schedule(left)
        return left <= 0


def _as_first_reported(found: Snapshot, first: Snapshot) -> Snapshot:
    """Return the snapshot ``found`` with the value, fuzz and flat of each axis from ``first``.

    This leaves out the fuzz and flat that the relay has set since the first snapshot, and the
    position in which a person is holding the axis.
    """
    axes = dict(found.absinfo)
    for code in axes.keys() & first.absinfo.keys():
        old = first.absinfo[code]
        axes[code] = axes[code]._replace(value=old.value, fuzz=old.fuzz, flat=old.flat)
    return replace(found, absinfo=axes)
