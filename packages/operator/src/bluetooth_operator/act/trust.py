"""Lets a device connect, or keeps it out. `plan/blocking.py` says which way suits which device.

The kernel connects a bonded LE input device whenever it advertises. Disconnect stops that if the
device is untrusted, until Connect is called or bluetoothd finds the radio again (BlueZ
src/device.c: dev_disconnect, dev_connect, probe_service). No property shows this state.
"""

from __future__ import annotations

import asyncio
from contextlib import suppress

from bluezclient import Address, BluezError, Client, State

from ..plan.blocking import has_le_input

# Seconds. Connect has its effect at once, but it answers only when the device is awake.
_CONNECT_WAIT = 1.0


class Trust:
    """`uncalled` are the object paths of the devices that the kernel no longer calls."""

    def __init__(self, bluez: Client) -> None:
        self._bluez = bluez
        self.uncalled: frozenset[str] = frozenset()

    def follow(self, state: State) -> None:
        """Forget the objects that are gone; a subscriber of bluetoothd."""
        self.uncalled = frozenset(path for path in self.uncalled if path in state.devices)

    async def set_trusted(self, adapter: Address, address: Address, trusted: bool) -> None:
        """Trusted becomes true last, so that an interrupted call is planned again."""
        bluez, device = self._bluez, self._bluez.state.require_device(address, adapter)
        if trusted and has_le_input(device):
            self.uncalled -= {device.path}
            with suppress(BluezError, TimeoutError):
                await asyncio.wait_for(bluez.connect(address, adapter=adapter), _CONNECT_WAIT)
        await bluez.set_trusted(address, trusted, adapter=adapter)
        if not trusted and has_le_input(device):
            self.uncalled |= {device.path}
            with suppress(BluezError):  # if it is connected, the next plan disconnects it
                await bluez.disconnect(address, adapter=adapter)

    async def set_blocked(self, adapter: Address, address: Address, blocked: bool) -> None:
        """An LE input device is disconnected first.

        bluetoothd 5.87 can crash if one is blocked while it is connected. And the kernel would go
        on connecting it, with a link that bluetoothd never sees and that does not end.
        """
        if blocked and has_le_input(self._bluez.state.require_device(address, adapter)):
            with suppress(BluezError):  # a failure must not keep a stranger from being blocked
                await self.set_trusted(adapter, address, False)
        await self._bluez.set_blocked(address, blocked, adapter=adapter)
