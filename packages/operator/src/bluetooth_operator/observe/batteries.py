"""Reads the battery charge of controllers that report it only to the kernel, such as DualSense."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Mapping
from contextlib import suppress

from bluezclient import Address, Battery, State
from uinputrelay import Observed

READ_EVERY = 60.0  # seconds; the kernel sends no event
# The seconds to wait after a device has connected, until its kernel driver has read the charge.
READ_AFTER = 3.0


class Batteries:
    """Polls the kernel for the charge of connected devices whose battery bluetoothd does not show.

    The result is in `charge`, and `changed` is called after each change of it. `bluez` returns the
    current state of bluetoothd. `relay` returns that of the relay, which knows the devices that are
    on a USB cable of the node. Their charge is polled too.
    """

    def __init__(
        self,
        bluez: Callable[[], State],
        changed: Callable[[], None],
        read: Callable[[Address], Battery | None],
        relay: Callable[[], Observed | None],
    ) -> None:
        self._relay = relay
        self._bluez = bluez
        self._changed = changed
        self._read = read
        self.charge: Mapping[Address, Battery] = {}
        self._devices: list[Address] = []
        self._due = asyncio.Event()

    def follow(self, *_: object) -> None:
        """Schedule a read of the batteries if the devices to poll have changed.

        This is a callback for changes of bluetoothd and the relay, and ignores its arguments.
        """
        if self._unknown() != self._devices:
            self._due.set()

    async def run(self) -> None:
        """Read the batteries once a minute, and soon after a device connects, until cancelled."""
        while True:
            self._due.clear()
            self._devices = self._unknown()
            # This runs in a thread, because the kernel asks some devices over the air and then
            # blocks for seconds.
            charge = await asyncio.to_thread(self._read_all, self._devices)
            if charge != self.charge:
                self.charge = charge
                self._changed()
            with suppress(TimeoutError):
                async with asyncio.timeout(READ_EVERY):
                    await self._due.wait()
                    await asyncio.sleep(READ_AFTER)

    def _unknown(self) -> list[Address]:
        """Return the addresses of the devices whose charge only the kernel can know now."""
        devices = self._bluez().devices.values()
        connected = {
            device.address for device in devices if device.connected and not device.battery
        }
        relay = self._relay() or Observed()
        plugged_in = {Address(state.address) for state in relay.peripherals if state.on_usb}
        return sorted(connected | plugged_in)

    def _read_all(self, addresses: list[Address]) -> dict[Address, Battery]:
        charges = ((address, self._read(address)) for address in addresses)
        return {address: charge for address, charge in charges if charge is not None}
