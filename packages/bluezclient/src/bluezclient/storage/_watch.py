"""Watches the bonds of one adapter on disk, and reports each bond when it is complete."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Callable
from contextlib import closing
from dataclasses import dataclass, field
from pathlib import Path

from bluezclient._address import Address
from bluezclient.storage._bond import Bond, read_bond
from bluezclient.storage._changes import Changes
from bluezclient.storage._richer_bond import same_keys


@dataclass(frozen=True, slots=True)
class BondSnapshot:
    """A bond that the caller should back up now.

    `complete`: False if parts of the bond were still missing after `max_wait` seconds.
    """

    bond: Bond
    complete: bool


# asyncio calls a timer up to one resolution of its clock too early (base_events.py, _run_once).
_EARLY = 0.001  # seconds


@dataclass(slots=True)
class _Change:
    first: float
    last: float


@dataclass(slots=True)
class BondWatcher:
    """Decides when to read a changed bond and whether to report it.

    All times are in seconds of one monotonic clock.
    `quiet`: how long a bond must be unchanged before it is read.
    `max_wait`: the time after the first change at which a bond is reported even if it is
    incomplete.
    `min_interval`: the minimum time between two reports of a bond with the same keys.
    """

    quiet: float = 1.5
    max_wait: float = 10.0
    min_interval: float = 30.0
    _changes: dict[Address, _Change] = field(default_factory=dict)
    _reported: dict[Address, tuple[float, Bond]] = field(default_factory=dict)

    def changed(self, device: Address, now: float) -> None:
        """Record that a file of this device has changed, or that the device is new."""
        change = self._changes.get(device)
        if change is None:
            self._changes[device] = _Change(now, now)
        else:
            change.last = now

    def next_read(self) -> float | None:
        """Return the time at which the next bond must be read, or None if nothing has changed."""
        return min(map(self._due_at, self._changes.values()), default=None)

    def due(self, now: float) -> list[Address]:
        """Return the devices whose bonds must be read now."""
        return [device for device, change in self._changes.items() if self._due_at(change) <= now]

    def _due_at(self, change: _Change) -> float:
        return min(change.last + self.quiet, change.first + self.max_wait)

    def check(
        self, device: Address, bond: Bond | None, bonded: bool, now: float
    ) -> BondSnapshot | None:
        """Process the bond that was read for a due device; return it if it must be reported now."""
        change = self._changes.pop(device)
        if bond is None:
            # The device was unpaired. Its next bond is reported even if its files are the same.
            self._reported.pop(device, None)
            return None
        if not bond.usable:
            return None
        complete = bonded and bond.complete
        expired = now >= change.first + self.max_wait
        if not complete and not expired:
            # Read the bond again later, because `Bonded` can change without any file event.
            self._changes[device] = _Change(change.first, now)
            return None
        if not complete and not bonded:
            # Continue to wait, because bluetoothd can still accept the bond without a file event.
            self._changes[device] = _Change(now, now + self.max_wait)
            return None
        return self._report(device, BondSnapshot(bond, complete), now)

    def _report(self, device: Address, snapshot: BondSnapshot, now: float) -> BondSnapshot | None:
        reported_at, before = self._reported.get(device, (float("-inf"), None))
        if before is not None and before.files == snapshot.bond.files:
            return None
        if before is not None and same_keys(before, snapshot.bond):
            wait = reported_at + self.min_interval - now
            if wait > 0:
                due = now + wait
                self._changes[device] = _Change(due - self.max_wait, due - self.quiet)
                return None
        self._reported[device] = (now, snapshot.bond)
        return snapshot


async def watch_bonds(
    root: Path,
    adapter: Address,
    *,
    bonded: Callable[[Address], bool],
    quiet: float = 1.5,
    max_wait: float = 10.0,
    min_interval: float = 30.0,
) -> AsyncIterator[BondSnapshot]:
    """Yield all existing bonds of one adapter, and then each bond that changes.

    `bonded(device)` returns the D-Bus property `Bonded`. A bond is reported when that is true, the
    files are complete, and nothing has changed for `quiet` seconds. If parts are still missing
    `max_wait` seconds after the first change, the bond is reported without them. After the first
    report, a bond with new keys is reported without further delay, and one with other changes at
    most every `min_interval` seconds. A bond whose files are unchanged is not reported again.

    The removal of a directory is not reported, because it does not prove that the device was
    unpaired. If the adapter's directory does not exist, the iterator waits for it. If the kernel
    refuses inotify, the files are compared once a second instead.
    """
    loop = asyncio.get_running_loop()
    watcher = BondWatcher(quiet, max_wait, min_interval)
    with closing(Changes(root, adapter)) as changes:
        while True:
            for device in changes.read():
                watcher.changed(device, loop.time())
            for device in watcher.due(loop.time() + _EARLY):
                bond = read_bond(root, adapter, device)
                snapshot = watcher.check(device, bond, bonded(device), loop.time())
                if snapshot is not None:
                    yield snapshot
            await changes.wait(watcher.next_read())
