"""Lets discovery search on LE and BR/EDR in turns, so that sleeping LE devices can reconnect.

Many LE keyboards and remotes wake with advertisements that are directed to their host's address,
and give up after 1.28 seconds. A radio ignores these during LE discovery, because the kernel then
scans with a random address (Linux, `hci_active_scan_sync` in `net/bluetooth/hci_sync.c`). With the
transport `auto`, the radio either scans in that way or does not scan at all. Only discovery on
BR/EDR alone leaves the kernel's scan for bonded devices running.

So while such a device sleeps, each LE search is much shorter than 1.28 seconds, and is followed by
a BR/EDR search. A device in pairing mode advertises several times during one LE search.
"""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Iterable
from contextlib import suppress

from bluezclient._model import Device

LE_TURN = 0.6  # seconds
# The length of the kernel's own BR/EDR turn (DISCOV_INTERLEAVED_INQUIRY_LEN). A shorter search
# would not try all frequencies.
BREDR_TURN = 5.12  # seconds
# The kernel asks BR/EDR devices for missing names only after a whole search of 10.24 seconds.
EXTRA_FOR_NAMES = 8.0  # seconds
_HID_OVER_GATT = "00001812-0000-1000-8000-00805f9b34fb"


class Turns:
    """Chooses the transport of one adapter's discovery. `devices` returns the adapter's devices."""

    def __init__(
        self,
        devices: Callable[[], Iterable[Device]],
        set_transport: Callable[[str], Awaitable[None]],
    ) -> None:
        self._devices = devices
        self._set_transport = set_transport
        self._sleeping: set[str] = set()
        self._outdated = asyncio.Event()

    def note(self, device: Device) -> None:
        """Begin the turns again if this device has just connected or fallen asleep.

        The kernel stops its scan to connect a device, and resumes it only between two searches.
        """
        if _is_sleeping(device) != (device.path in self._sleeping):
            self.restart()

    def restart(self) -> None:
        """End the BR/EDR turn early, and look again which devices sleep."""
        self._outdated.set()

    async def run(self) -> None:
        """Switch the transport whenever that is due, until this is cancelled."""
        while True:
            self._outdated.clear()
            took_turns = bool(self._sleeping)
            self._sleeping = {device.path for device in self._devices() if _is_sleeping(device)}
            if self._sleeping:
                await self._take_turns()
                continue
            if took_turns:
                await self._set_transport("auto")
            await self._outdated.wait()

    async def _take_turns(self) -> None:
        await self._set_transport("le")
        await asyncio.sleep(LE_TURN)
        await self._set_transport("bredr")
        # Even if the turns are outdated, two LE searches must not follow each other at once.
        await asyncio.sleep(LE_TURN)
        await self._wait(BREDR_TURN - LE_TURN)
        if any(map(_lacks_name, self._devices())):
            await self._wait(EXTRA_FOR_NAMES)

    async def _wait(self, seconds: float) -> None:
        with suppress(TimeoutError):
            async with asyncio.timeout(seconds):
                await self._outdated.wait()


def _is_sleeping(device: Device) -> bool:
    is_input = device.bonded and _HID_OVER_GATT in device.uuids
    return is_input and not (device.connected or device.blocked)


def _lacks_name(device: Device) -> bool:
    return device.rssi is not None and device.class_of_device is not None and device.name is None
