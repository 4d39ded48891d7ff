"""Finds the devices whose files have changed: with inotify, or else by comparing the files.

bluetoothd writes files through GLib. Each write causes these inotify events (measured with GLib
2.74): CREATE `info`, CLOSE_WRITE (still empty), CREATE `info.ABC123`, MODIFY, CLOSE_WRITE, MOVED_TO
`info`. Only MOVED_TO indicates new content.
"""

from __future__ import annotations

import asyncio
import errno
import logging
import os
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path

import inotify_simple  # type: ignore[import-untyped]

from bluezclient._address import Address, AddressError
from bluezclient.storage._bond import (
    CACHE,
    TEMPORARY,
    adapter_directory,
    devices_on_disk,
    fingerprint,
)

_log = logging.getLogger("bluezclient")

POLL_EVERY = 1.0  # seconds
# All processes of a user share 128 instances by default, and a limit of watches (inotify(7)).
_USED_UP = (errno.EMFILE, errno.ENFILE, errno.ENOSPC, errno.ENOMEM, errno.ENOSYS)


class Changes:
    """Reports the devices of one adapter whose bond files have changed on disk."""

    def __init__(self, root: Path, adapter: Address) -> None:
        self._root = root
        self._adapter = adapter
        self._watch: _DirectoryWatch | None = None
        self._polled: dict[Address, object] | None = None

    def read(self) -> set[Address]:
        """Return the devices whose files have changed since the last call.

        The first call returns all devices.
        """
        if self._polled is None:
            try:
                self._watch = self._watch or _DirectoryWatch(self._root, self._adapter)
                return self._watch.changed()
            except OSError as error:
                if error.errno not in _USED_UP:
                    raise
                _log.warning("inotify is not available, so the bonds are polled: %s", error)
                self.close()
        folder = adapter_directory(self._root, self._adapter)
        before = self._polled or {}
        now = self._polled = {
            device: fingerprint(folder, device) for device in devices_on_disk(folder)
        }
        return {device for device in {*before, *now} if before.get(device) != now.get(device)}

    async def wait(self, until: float | None) -> None:
        """Wait until something may have changed, at most until the event loop's time `until`."""
        with suppress(TimeoutError):
            async with asyncio.timeout_at(until):
                if self._watch is None:
                    await asyncio.sleep(POLL_EVERY)
                else:
                    await _readable(self._watch.fileno())

    def close(self) -> None:
        """Release the instance of inotify."""
        if self._watch is not None:
            self._watch.close()
            self._watch = None


async def _readable(fd: int) -> None:
    loop = asyncio.get_running_loop()
    ready = asyncio.Event()
    loop.add_reader(fd, ready.set)
    try:
        await ready.wait()
    finally:
        loop.remove_reader(fd)


class _DirectoryWatch:
    """Watches the storage, the adapter's directory, its cache and the directory of each device.

    Each directory is watched before it is listed, so that no new file is missed.
    """

    def __init__(self, root: Path, adapter: Address) -> None:
        self._root = root
        self._adapter = adapter
        self._inotify = inotify_simple.INotify(nonblocking=True)
        self._watches: dict[int, Path] = {}
        self._first = True

    def close(self) -> None:
        self._inotify.close()

    def fileno(self) -> int:
        """Return the inotify descriptor, which is readable after a change."""
        return int(self._inotify.fileno())

    def changed(self) -> set[Address]:
        """Return the devices whose files have changed since the last call.

        The first call, and each call after a queue overflow of inotify, returns all devices.
        """
        events = self._inotify.read(timeout=0)
        flags = inotify_simple.flags
        everything = self._first or any(event.mask & flags.Q_OVERFLOW for event in events)
        self._first = False
        changed: set[Address] = set()
        for event in events:
            if event.mask & flags.IGNORED:
                self._watches.pop(event.wd, None)
            elif event.wd in self._watches:
                changed.update(self._devices_of(self._watches[event.wd], event))
        changed.update(self._add_watches(everything))
        return changed

    def _devices_of(self, folder: Path, event: inotify_simple.Event) -> Iterator[Address]:
        content = event.mask & (inotify_simple.flags.MOVED_TO | inotify_simple.flags.DELETE)
        if not content or TEMPORARY.fullmatch(event.name):
            return
        name = event.name if folder.name == CACHE else folder.name
        address = _address(name)
        if address is not None:
            yield address

    def _add_watches(self, everything: bool) -> set[Address]:
        """Watch new directories and return their devices, or all devices if `everything` is set."""
        folder = adapter_directory(self._root, self._adapter)
        self._watch(self._root)
        if self._watch(folder):
            everything = True
        self._watch(folder / CACHE)
        devices = devices_on_disk(folder)
        new = {device for device in devices if self._watch(folder / device.colons)}
        return set(devices) if everything else new

    def _watch(self, path: Path) -> bool:
        """Watch a directory; return whether it exists and was not watched before."""
        flags = inotify_simple.flags
        mask = flags.MOVED_TO | flags.CREATE | flags.DELETE | flags.DELETE_SELF | flags.ONLYDIR
        try:
            watch = self._inotify.add_watch(os.fspath(path), mask)
        except (FileNotFoundError, NotADirectoryError):
            return False
        new = self._watches.get(watch) != path
        self._watches[watch] = path
        return new


def _address(name: str) -> Address | None:
    try:
        address = Address(name)
    except AddressError:
        return None
    return address if name == address.colons else None
