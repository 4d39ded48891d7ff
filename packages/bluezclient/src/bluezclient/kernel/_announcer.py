"""Makes the kernel tell bluetoothd about a classic link that it has not announced.

The kernel announces a link when it has read the device's features and then its name. If the device
has encrypted the link before its features are known, the kernel skips these steps
(net/bluetooth/hci_event.c, hci_remote_ext_features_evt, and hci_encrypt_cfm of hci_core.h). The
device then gives input, but bluetoothd calls it disconnected, cannot disconnect it, and does not
learn when the link ends.

So this module asks for the device's name, as the kernel would have done. Whether that succeeds or
fails, the kernel announces the link (hci_check_pending_name), and bluetoothd treats it like any
other. The command needs no capability (net/bluetooth/hci_sock.c, hci_sec_filter).
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable
from contextlib import suppress

from bluezclient._address import Address
from bluezclient._model import State
from bluezclient.kernel._links import ClassicLinks
from bluezclient.kernel._liveness import LONGEST_POSTPONEMENT

# All times are in seconds. Within the first, the kernel normally announces a link by itself.
ASK_AFTER = 0.5
ASK_AGAIN_AFTER = 5.0
CHECK_EVERY = 0.25


class LinkAnnouncer:
    """Makes bluetoothd show a device as connected if the kernel has a classic link to it.

    `bluez` returns the current state of bluetoothd. Only the radios that `watch_only` has named are
    watched, and only while `run` runs.
    """

    def __init__(self, bluez: Callable[[], State]) -> None:
        self._bluez = bluez
        self._radios: frozenset[Address] = frozenset()
        self._changed = asyncio.Event()
        self._kernel = ClassicLinks(self._changed.set)
        # For each pair of a radio and a device whose link is not announced: when to ask.
        self._due: dict[tuple[Address, Address], float] = {}

    def watch_only(self, radios: frozenset[Address]) -> None:
        """Set the radios whose links are watched."""
        if radios != self._radios:
            self._radios = radios
            self._changed.set()

    async def run(self) -> None:
        """Watch the links until cancelled. This polls only while a link is not announced."""
        try:
            while True:
                self._changed.clear()
                self._look()
                with suppress(TimeoutError):
                    async with asyncio.timeout(CHECK_EVERY if self._due else None):
                        await self._changed.wait()
        finally:
            self._kernel.read(frozenset())

    def _look(self) -> None:
        bluez = self._bluez()
        now = asyncio.get_running_loop().time()
        links = self._kernel.read(self._radios)
        self._due = {
            (radio, device): self._due.get((radio, device), now + ASK_AFTER)
            for radio, found in links.items()
            for device in found.classic
            if not _is_shown(bluez, radio, device)
        }
        for (radio, device), due in self._due.items():
            # A command would disturb an attempt to connect an LE device, as `_liveness` explains.
            delay = LONGEST_POSTPONEMENT if links[radio].connecting else 0.0
            if now >= due + delay:
                self._due[radio, device] = now + ASK_AGAIN_AFTER
                self._kernel.ask_for_name(radio, device)


def _is_shown(bluez: State, radio: Address, address: Address) -> bool:
    device = bluez.device(address, radio)
    return device is not None and device.connected
