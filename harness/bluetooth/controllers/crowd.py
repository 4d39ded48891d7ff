"""The process behind `Crowd`: one LE radio that advertises under thousands of addresses.

It sends HCI commands itself, because a bumble device keeps one address for its whole life.
"""

from __future__ import annotations

import asyncio
import itertools
from typing import Any

from bumble.core import AdvertisingData
from bumble.device import Device
from bumble.hci import (
    Address,
    HCI_LE_Set_Advertising_Data_Command,
    HCI_LE_Set_Advertising_Enable_Command,
    HCI_LE_Set_Advertising_Parameters_Command,
    HCI_LE_Set_Random_Address_Command,
)

from harness.bluetooth.controllers.peer import Peer, uninterrupted

LE_GENERAL_NO_BREDR = bytes([0x06])
# A static random address has the two highest bits set (Core, Vol 6 Part B 1.3.2.1).
FIRST = 0xC0_00_00_00_00_00
_INTERVAL = 0x00A0  # 100 ms, in units of 0.625 ms
_ALL_CHANNELS = 7


class CrowdPeer(Peer):
    """The process of `harness.bluetooth.controllers.Crowd`."""

    def make(self, source: Any, sink: Any) -> Any:
        self.advertising: asyncio.Task[None] | None = None
        return Device.with_hci("crowd", Address(address(0)), source, sink)

    def address(self) -> str:
        return address(0)

    async def advertise(self) -> None:
        await self.hide()
        await self._set_parameters()
        self.advertising = asyncio.create_task(self._advertise())

    async def hide(self) -> None:
        if self.advertising:
            self.advertising.cancel()
            await asyncio.gather(self.advertising, return_exceptions=True)
            self.advertising = None

    async def _set_parameters(self) -> None:
        public = Address("00:00:00:00:00:00", Address.PUBLIC_DEVICE_ADDRESS)
        connectable = HCI_LE_Set_Advertising_Parameters_Command.AdvertisingType.ADV_IND
        random = Address.RANDOM_DEVICE_ADDRESS
        await self.device.host.send_sync_command(
            HCI_LE_Set_Advertising_Parameters_Command(
                *(_INTERVAL, _INTERVAL, connectable, random, 0, public, _ALL_CHANNELS, 0)
            )
        )

    async def _advertise(self) -> None:
        """Advertise once under each address, and repeat that until the task is cancelled."""
        for number in itertools.cycle(range(self.settings["count"])):
            await uninterrupted(self._advertise_as(number))

    async def _advertise_as(self, number: int) -> None:
        send = self.device.host.send_sync_command
        await send(HCI_LE_Set_Random_Address_Command(Address(address(number))))
        await send(HCI_LE_Set_Advertising_Data_Command(advertisement(number)))
        for enable in (1, 0):
            await send(HCI_LE_Set_Advertising_Enable_Command(enable))


def address(number: int) -> str:
    """Return the Bluetooth address of the crowd's device with this number, counted from 0."""
    return ":".join(f"{byte:02X}" for byte in (FIRST + number).to_bytes(6, "big"))


def advertisement(number: int) -> bytes:
    """Return the advertising data of one device."""
    name = f"Neighbour {number}".encode()
    fields = [
        (AdvertisingData.FLAGS, LE_GENERAL_NO_BREDR),
        (AdvertisingData.COMPLETE_LOCAL_NAME, name),
    ]
    return bytes(AdvertisingData(fields))
