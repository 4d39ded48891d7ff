"""Writes and removes bonds in bluetoothd's storage directory, and restarts it to load them.

The module also writes the privacy setting, the radios' identity keys, and the ledger, which is the
file that records where this node's keys came from.
"""

from __future__ import annotations

import asyncio
import logging
import time
from collections.abc import Awaitable, Callable, Mapping, Sequence
from contextlib import suppress
from functools import partial
from pathlib import Path

from bluezclient import Address, Client, DeadlineExceeded, State
from bluezclient.storage import restore

from ...bonds import bluetoothd, cache
from ...bonds.identity import read_identities, read_privacy, write_privacy
from ...bonds.ledger_file import LedgerFile
from ...bonds.restore_at_start import write_bonds
from ...kinds.bond_secret import StoredBond
from ...kinds.ledger import BondKey
from ...plan.storage.bonds_removed_by_others import FORGET_LOADS_AFTER
from ...plan.storage.records import DesiredStorage
from ...settings import files as settings
from ...world import BondLoads, Privacy

_log = logging.getLogger(__name__)

BLUETOOTHD_START = 10.0  # seconds; on a Raspberry Pi it needs about one

Call = Callable[[], Awaitable[None]]


class BondStorage:
    """Writes bonds, the ledger and settings into bluetoothd's storage directory `root`.

    The ledger is the file that records where this node's keys came from. This class restarts
    bluetoothd when the daemon has to read new files. While `is_loading` is true, such a restart is
    in progress, so bluetoothd is expected to be unavailable.
    """

    def __init__(self, root: Path, bluez: Client) -> None:
        self._root = root
        self._bluez = bluez
        self._problem = ""
        self.ledger = LedgerFile(root)
        self.privacy = read_privacy(root)
        self.identities = read_identities(root, self.privacy, self.ledger.value)
        self.is_loading = False
        self.loads: Mapping[BondKey, BondLoads] = {}
        self._loading = asyncio.Lock()
        self.settings = settings.read(root)
        if (root / bluetoothd.HOLD).exists() and not self.privacy.problem:
            # The operator's previous process was killed while bluetoothd was stopped, perhaps
            # during `set_privacy`. So the settings are written again for the stored privacy mode.
            with suppress(OSError):
                settings.write(root, self.privacy.mode)
        bluetoothd.release(root)

    def apply(self, storage: DesiredStorage) -> None:
        """Delete the leftover files of removed bonds, and save the record of the keys' origins.

        That record is the ledger in `storage`. If the volume is filling up, bluetoothd's old cache
        files about unpaired devices are deleted first.

        An OSError is not raised, and is logged only once while it repeats. The next plan contains
        the same desired state, so the write is tried again.
        """
        cache.prune(self._root, time.time())
        try:
            for key in sorted(storage.removed):
                self.remove(key)
            self.ledger.write(storage.ledger)
            self._problem = ""
        except OSError as error:
            if str(error) != self._problem:
                _log.error("the bonds on disk cannot be updated: %s", error)
            self._problem = str(error)

    def remove(self, key: BondKey) -> None:
        """Delete the files of a bond from disk, and the record of where its key came from.

        `key` is the pair of the radio's address and the device's address. Raises OSError.
        """
        adapter, device = key
        if restore(self._root, adapter, (), unpaired=[device]).removed:
            keys = {"adapter": str(adapter), "peripheral": str(device)}
            _log.info("the bond of %s is removed from this node", device, extra=keys)
        self.ledger.write(self.ledger.value.without(key))

    async def load(self, bonds: Sequence[StoredBond], first: Call | None = None) -> None:
        """Stop bluetoothd, write these bonds to disk, and start it again so that it loads them.

        Bonds that are already on disk are overwritten. The method then waits, for a limited time,
        until bluetoothd shows its radios again. `first` is an optional call to bluetoothd that is
        made just before the stop; no plan sees its effect until after the restart.
        """
        write = partial(write_bonds, self._root, bonds, self.ledger, keep=False)
        async with self._loading:
            # The loads are counted first, so that a failed restart also counts for the back-off.
            self._count_loads(bonds)
            await self._restart(write, f"{len(bonds)} new bonds", first)

    def _count_loads(self, bonds: Sequence[StoredBond]) -> None:
        now = time.time()
        loads = dict(self.loads)
        for bond in bonds:
            earlier = loads.get((bond.adapter, bond.device), BondLoads(0, now))
            count = earlier.count if now <= earlier.last_at + FORGET_LOADS_AFTER else 0
            loads[bond.adapter, bond.device] = BondLoads(count + 1, now)
        self.loads = loads

    async def set_privacy(self, privacy: Privacy, identities: Mapping[Address, bytes]) -> None:
        """Restart bluetoothd, and write the privacy setting and identity keys while it is stopped.

        Raises OSError if bluetoothd is not the daemon in the operator's pod, which alone can be
        restarted.
        """
        if not (self._root / bluetoothd.PIPE).exists():
            raise OSError("spec.privacy needs the bluetoothd of the operator's pod")

        def write() -> None:
            write_privacy(self._root, privacy, identities)
            self.identities = {**self.identities, **identities}
            settings.write(self._root, privacy.mode)
            self.privacy = privacy

        async with self._loading:
            await self._restart(write, f"privacy {privacy.mode}", None)

    async def _restart(self, write: Callable[[], None], what: str, first: Call | None) -> None:
        radios = len(self._bluez.state.adapters)

        def is_back(state: State) -> bool:
            return state.available and len(state.adapters) >= radios

        self.is_loading = True
        was_running = False
        try:
            if first is not None:
                await first()
            try:
                if was_running := await bluetoothd.stop(self._root):
                    _log.info("bluetoothd is restarted, with %s", what)
                    await self._until(lambda state: not state.available)
                write()
            finally:
                bluetoothd.release(self._root)
            if was_running:
                await self._until(is_back)
        finally:
            self.is_loading = False

    async def _until(self, holds: Callable[[State], bool]) -> None:
        """Wait until `holds` is true of bluetoothd's state, or `BLUETOOTHD_START` has passed."""
        with suppress(DeadlineExceeded):
            await self._bluez.until(holds, BLUETOOTHD_START, allow_unavailable=True)
