"""Lets a device connect, or keeps it out. `plan/blocking.py` says which way suits which device.

The kernel connects a bonded LE input device whenever it advertises. Disconnect stops that if the
device is untrusted, until Connect is called or bluetoothd finds the radio again (BlueZ
src/device.c: dev_disconnect, dev_connect, probe_service). No property shows this state.
"""

from __future__ import annotations

import asyncio
from collections.abc import Iterable
from contextlib import suppress

from bluezclient import Address, BluezError, Client

from ..plan.blocking import has_le_input

# Seconds. Connect has its effect at once, but it answers only when the device is awake.
_CONNECT_WAIT = 1.0


async def set_trusted(bluez: Client, adapter: Address, address: Address, trusted: bool) -> None:
    """Trusted is set last when it becomes true, so that an interrupted call is planned again."""
    device = bluez.state.device(address, adapter)
    if trusted and has_le_input(device):
        with suppress(BluezError, TimeoutError):
            await asyncio.wait_for(bluez.connect(address, adapter=adapter), _CONNECT_WAIT)
    await bluez.set_trusted(address, trusted, adapter=adapter)
    if not trusted and has_le_input(device):
        await stop_calling(bluez, adapter, [address])


async def set_blocked(bluez: Client, adapter: Address, address: Address, blocked: bool) -> None:
    """An LE input device is disconnected first.

    bluetoothd 5.87 can crash if one is blocked while it is connected. And the kernel would go on
    connecting it, with a link that bluetoothd never sees and that does not end.
    """
    if blocked and has_le_input(bluez.state.device(address, adapter)):
        with suppress(BluezError):  # a failure must not keep a stranger from being blocked
            await set_trusted(bluez, adapter, address, False)
    await bluez.set_blocked(address, blocked, adapter=adapter)


async def stop_calling(bluez: Client, adapter: Address, untrusted: Iterable[Address]) -> None:
    """A failure is ignored: if such a device is connected, the next plan disconnects it."""
    for address in untrusted:
        with suppress(BluezError):
            await bluez.disconnect(address, adapter=adapter)
