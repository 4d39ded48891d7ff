"""Watches the bond files of this node's radios, and remembers the bonds that are fully written."""

from __future__ import annotations

import asyncio
import logging
import os
from collections.abc import Callable, Iterable, Mapping
from pathlib import Path

from bluezclient import Address, State
from bluezclient.storage import read_bond, same_digests, watch_bonds
from draplugin.kube import Backoff

from ..kinds.ledger import BondKey, digests

_log = logging.getLogger(__name__)
RESTART_AFTER = 5.0  # seconds
LONGEST_WAIT = 30.0  # seconds
LEAST_BLOCKS = 4  # a bond has up to three files, and each is replaced by a copy

Files = Mapping[BondKey, Mapping[str, bytes]]


class BondFiles:
    """Watches bluetoothd's storage directory, and caches the files of each fully written bond.

    `root` is the directory, and `bluez` returns the present state of bluetoothd. `changed` is
    called whenever a bond has become complete or a complete bond has changed.
    """

    def __init__(self, root: Path, bluez: Callable[[], State], changed: Callable[[], None]) -> None:
        self._root = root
        self._bluez = bluez
        self._changed = changed
        self._files: dict[BondKey, Mapping[str, bytes]] = {}
        self._watches: dict[Address, asyncio.Task[None]] = {}

    def read(self, recheck: bool = False, known: Iterable[BondKey] = ()) -> tuple[Files, Files]:
        """Return two mappings: the files of the complete bonds, and the files of all other bonds.

        A bond is complete if bluetoothd reports the device as bonded and the files have not changed
        for some time. The second mapping contains the present files of the other bonded devices,
        and of the bonds in `known`, which are read even if bluetoothd has not loaded them.

        With `recheck`, complete bonds are read from disk too. A bond whose key a new pairing has
        replaced then moves to the second mapping at once.
        """
        devices = self._bluez().devices.values()
        bonded = [
            (device.adapter_address, device.address)
            for device in devices
            if device.bonded and device.adapter_address
        ]
        self._files = {key: self._files[key] for key in bonded if key in self._files}
        changing = {}
        for key in {*bonded, *known}:
            complete = self._files.get(key)
            if recheck or complete is None:
                bond = read_bond(self._root, *key)
                files = bond.files if bond else {}
                if complete is None or not same_digests(digests(complete), digests(files)):
                    changing[key] = files
        return {key: files for key, files in self._files.items() if key not in changing}, changing

    def problem(self) -> str:
        """Return why bluetoothd cannot write to its storage directory; empty if it can."""
        try:
            volume = os.statvfs(self._root)
        except OSError as error:
            return f"{self._root} cannot be used: {error.strerror}"
        if volume.f_flag & os.ST_RDONLY:
            return f"{self._root} is read-only"
        is_full = volume.f_blocks and volume.f_bfree < LEAST_BLOCKS
        return f"{self._root} is full" if is_full else ""

    def _is_bonded(self, adapter: Address, device: Address) -> bool:
        known = self._bluez().device(device, adapter)
        return known is not None and known.bonded

    def follow(self, adapters: Iterable[Address]) -> None:
        """Watch the bond files of these radios, and stop the watches of all other radios."""
        wanted = set(adapters)
        for address in self._watches.keys() - wanted:
            self._watches.pop(address).cancel()
        for address in wanted - self._watches.keys():
            task = asyncio.create_task(self._follow(address), name=f"bonds of {address}")
            self._watches[address] = task

    async def _follow(self, adapter: Address) -> None:
        backoff = Backoff(RESTART_AFTER, LONGEST_WAIT)
        while True:
            try:
                await self._watch(adapter)
            except Exception:
                _log.exception("cannot follow the bonds of %s; trying again", adapter)
            await asyncio.sleep(backoff.next())

    async def _watch(self, adapter: Address) -> None:
        def bonded(device: Address) -> bool:
            return self._is_bonded(adapter, device)

        async for snapshot in watch_bonds(self._root, adapter, bonded=bonded):
            bond = snapshot.bond
            self._files[(bond.adapter, bond.device)] = bond.files
            state = "complete" if snapshot.complete else "incomplete, and no longer changing"
            _log.info("bond of %s on disk is %s: %s", bond.device, state, ", ".join(bond.files))
            self._changed()

    async def stop(self) -> None:
        """Stop watching the bond files of all radios, and wait until the watches have ended."""
        tasks = list(self._watches.values())
        self._watches = {}
        for task in tasks:
            task.cancel()
        await asyncio.gather(*tasks, return_exceptions=True)
