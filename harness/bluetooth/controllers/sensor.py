"""The process of the emulated LE thermometer. It is not an input device, and always advertises."""

from __future__ import annotations

import asyncio
from typing import Any

from bumble.core import AdvertisingData
from bumble.gatt import Characteristic, Service

from harness.bluetooth.controllers.remote import RemotePeer

# BTHome v2, as Home Assistant reads it: the UUID 0xFCD2, no encryption, and a temperature of 21.50.
_MEASUREMENT = bytes.fromhex("d2fc 40 02 6608")
_LE_GENERAL_NO_BREDR = b"\x06"


class SensorPeer(RemotePeer):
    """The process of `harness.bluetooth.controllers.Sensor`."""

    def _services(self) -> list[Service]:
        read = Characteristic.Properties.READ
        information, _hid, battery = super()._services()
        values = [
            Characteristic("FFF1", read, Characteristic.READABLE, b"21.5"),
            Characteristic("FFF2", read, Characteristic.READ_REQUIRES_ENCRYPTION, b"private"),
        ]
        return [information, battery, Service("FFF0", values)]

    def _advertisement(self) -> AdvertisingData:
        parts: list[Any] = [
            (AdvertisingData.FLAGS, _LE_GENERAL_NO_BREDR),
            self._name(),
            (AdvertisingData.SERVICE_DATA_16_BIT_UUID, _MEASUREMENT),
        ]
        return AdvertisingData(parts)

    def on_connected(self) -> None:
        pass

    def on_disconnected(self, by_host: bool) -> None:
        self._again = asyncio.ensure_future(self.advertise())
