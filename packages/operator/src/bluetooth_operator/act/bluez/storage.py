"""Changes bluetoothd's storage directory: loads and removes bonds, and keeps the ledger."""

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
from ...bonds.restore import write_bonds
from ...kinds.bond_secret import StoredBond
from ...kinds.ledger import BondKey
from ...plan.storage.ledger_and_receipts import Storage
from ...plan.storage.removed_bonds import FORGET_LOADS_AFTER
from ...settings import files as settings
from ...world import BondLoads, Privacy

_log = logging.getLogger(__name__)

BLUETOOTHD_START = 10.0  # seconds; on a Raspberry Pi it needs about one

Call = Callable[[], Awaitable[None]]


class BondStorage:
    """`root` is the directory. While `is_loading`, bluetoothd is away on purpose."""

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
            with suppress(OSError):  # the last process was killed, perhaps during `set_privacy`
                settings.write(root, self.privacy.mode)
        bluetoothd.release(root)

    def apply(self, storage: Storage) -> None:
        """A failure is logged once. The next plan has the same."""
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
        """Remove the files of a bond, and its entries in the ledger. Raises OSError."""
        adapter, device = key
        if restore(self._root, adapter, (), unpaired=[device]).removed:
            keys = {"adapter": str(adapter), "peripheral": str(device)}
            _log.info("the bond of %s is removed from this node", device, extra=keys)
        self.ledger.write(self.ledger.value.without(key))

    async def load(self, bonds: Sequence[StoredBond], first: Call | None = None) -> None:
        """Write bonds while bluetoothd is stopped, and wait until it shows its radios again.

        `first` is a call to bluetoothd whose effect no plan may see before the restart.
        """
        write = partial(write_bonds, self._root, bonds, self.ledger, keep=False)
        async with self._loading:
            # Before the restart, so that one that fails counts for the back-off too.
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
        """Like `load`, for the setting and the identity keys of the radios."""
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
        with suppress(DeadlineExceeded):
            await self._bluez.until(holds, BLUETOOTHD_START, allow_unavailable=True)
