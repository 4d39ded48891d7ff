"""The process of the emulated media remote: LE, HID over GATT (HOGP 1.1), battery, device information.

The HID usages are from the HID Usage Tables 1.5, pages 0x07 (keyboard) and 0x0C (consumer).
"""

from __future__ import annotations

import asyncio
import string
import struct
from typing import Any

from bumble.core import AdvertisingData
from bumble.device import Device
from bumble.gatt import (
    GATT_BATTERY_LEVEL_CHARACTERISTIC,
    GATT_BATTERY_SERVICE,
    GATT_DEVICE_INFORMATION_SERVICE,
    GATT_HID_CONTROL_POINT_CHARACTERISTIC,
    GATT_HID_INFORMATION_CHARACTERISTIC,
    GATT_HUMAN_INTERFACE_DEVICE_SERVICE,
    GATT_PNP_ID_CHARACTERISTIC,
    GATT_PROTOCOL_MODE_CHARACTERISTIC,
    GATT_REPORT_CHARACTERISTIC,
    GATT_REPORT_MAP_CHARACTERISTIC,
    GATT_REPORT_REFERENCE_DESCRIPTOR,
    Characteristic,
    Descriptor,
    Service,
)
from bumble.hci import Address, HCI_Error

from harness.bluetooth.controllers.peer import Peer, RefusedError

KEYBOARD_APPEARANCE = 0x03C1
# pid.codes' vendor number, which no driver of the kernel claims.
PNP_ID = bytes([0x02, 0x09, 0x12, 0x01, 0x00, 0x01, 0x00])
# bcdHID 1.11, no country, remote wake and normally connectable.
HID_INFORMATION = bytes([0x11, 0x01, 0x00, 0x03])
REPORT_PROTOCOL = bytes([0x01])
LE_LIMITED_NO_BREDR = bytes([0x05])

# Report 1: up to six pressed keys. Report 2: one consumer control.
REPORT_MAP = bytes.fromhex(
    "05010906a1018501050719002973150025737508950681 00c0"
    "050c0901a101850219002a9c021500269c0275109501 8100c0".replace(" ", "")
)
KEY_SLOTS = 6
# Report 3: one button and two relative axes of a pointer. Its application is a keyboard too, so the
# kernel adds it to the same node (hidinput_match_application in drivers/hid/hid-input.c).
CURSOR_MAP = bytes.fromhex(
    "05010906a10185030901a100"
    "05091901290115002501750195018102750795018101"
    "0501093009311581257f750895028106c0c0"
)

KEYS = {
    **{f"KEY_{letter}": 0x04 + index for index, letter in enumerate(string.ascii_uppercase)},
    **{f"KEY_{digit}": 0x1E + index for index, digit in enumerate("1234567890")},
    "KEY_ENTER": 0x28,
    "KEY_ESC": 0x29,
    "KEY_RIGHT": 0x4F,
    "KEY_LEFT": 0x50,
    "KEY_DOWN": 0x51,
    "KEY_UP": 0x52,
}
CONTROLS = {
    "KEY_PLAYPAUSE": 0x00CD,
    "KEY_MUTE": 0x00E2,
    "KEY_VOLUMEUP": 0x00E9,
    "KEY_VOLUMEDOWN": 0x00EA,
    "KEY_HOMEPAGE": 0x0223,
    "KEY_BACK": 0x0224,
}

# Time for the host to receive an advertisement and connect, even on an emulated machine.
_ADVERTISING_SECONDS = 5.0

_READ, _WRITE = Characteristic.Properties.READ, Characteristic.Properties.WRITE
_NOTIFY = Characteristic.Properties.NOTIFY
_BLIND_WRITE = Characteristic.Properties.WRITE_WITHOUT_RESPONSE
_READABLE, _WRITABLE = Characteristic.READABLE, Characteristic.WRITEABLE
_INPUT_REPORT = 0x01


class RemotePeer(Peer):
    """The process of `harness.bluetooth.controllers.Remote`."""

    def make(self, source: Any, sink: Any) -> Any:
        device = Device.with_hci(
            self.settings["name"], Address(self.settings["address"]), source, sink
        )
        self.pressed: list[int] = []
        self.control = 0
        self.bonded = False
        self.lost_keys = False
        self.advertising: asyncio.Task[None] | None = None
        self.keys = _report(1, bytes(KEY_SLOTS))
        self.controls = _report(2, bytes(2))
        self.cursor = _report(3, bytes(3))
        self.level = Characteristic(
            GATT_BATTERY_LEVEL_CHARACTERISTIC,
            _READ | _NOTIFY,
            _READABLE,
            bytes([self.settings["battery"]]),
        )
        self.keys.on("subscription", self._subscribed)
        device.add_services(self._services())
        device.advertising_data = bytes(self._advertisement())
        return device

    def address(self) -> str:
        return str(self.device.random_address).split("/")[0].upper()

    # -- commands

    async def advertise(self) -> None:
        await self.hide()
        if self.lost_keys or not self.link:
            self.advertising = asyncio.create_task(self._advertise())

    # A bonded remote that wakes advertises, and the host connects.
    wake = advertise

    async def hide(self) -> None:
        if self.advertising:
            self.advertising.cancel()
            await asyncio.gather(self.advertising, return_exceptions=True)
            self.advertising = None
        await self._stop_advertising()

    async def _stop_advertising(self) -> None:
        try:
            await self.device.stop_advertising()
        except HCI_Error:
            # A connection has stopped it already: COMMAND_DISALLOWED. bumble 0.0.236 overlooks that if
            # the host connects before AdvertisingSet.start has returned, and then never starts again.
            self.device.legacy_advertising_set.enabled = False
            await self.device.stop_advertising()

    async def _advertise(self) -> None:
        """Start advertising repeatedly, because btvirt delivers only one packet for each start."""
        while self.lost_keys or not self.link:
            if not self.link:
                await self._stop_advertising()
                await self.device.start_advertising(auto_restart=False)
            await asyncio.sleep(_ADVERTISING_SECONDS)

    async def lose_keys(self) -> None:
        await self.device.keystore.delete_all()
        self.bonded, self.lost_keys = False, True
        await self.advertise()

    async def press(self, name: str) -> None:
        await self._key(name, True)

    async def release(self, name: str) -> None:
        await self._key(name, False)

    async def move(self, x: int, y: int) -> None:
        await self._notify(self.cursor, struct.pack("<Bbb", 0, x, y))

    async def ask_for_interval(self, shortest: float, longest: float) -> None:
        units = (int(shortest / 1.25), int(longest / 1.25))
        await self.device.l2cap_channel_manager.update_connection_parameters(
            self.link, *units, 0, 400
        )

    # -- the connection

    def on_connected(self) -> None:
        self.link.on("connection_encryption_change", self._encrypted)

    def _subscribed(self, _link: Any, notify: bool, _indicate: bool) -> None:
        self.bonded = self.bonded or notify
        self.lost_keys = self.lost_keys and not notify
        self.emit(event="usable", usable=notify)

    def _encrypted(self) -> None:
        # The subscriptions of a bonded host persist (Core, Vol 3 Part G 3.3.3.3), so bluetoothd does
        # not write them again.
        if self.bonded:
            self.emit(event="usable", usable=True)

    # -- reports

    async def _key(self, name: str, down: bool) -> None:
        if not self.link:
            raise RefusedError("no host is connected")
        if name in KEYS:
            await self._key_report(KEYS[name], down)
        elif name in CONTROLS:
            self.control = CONTROLS[name] if down else 0
            await self._notify(self.controls, self.control.to_bytes(2, "little"))
        else:
            raise RefusedError(f"no key {name}")

    async def _key_report(self, usage: int, down: bool) -> None:
        if down and usage not in self.pressed:
            self.pressed.append(usage)
        elif not down and usage in self.pressed:
            self.pressed.remove(usage)
        await self._notify(self.keys, bytes(self.pressed).ljust(KEY_SLOTS, b"\0")[:KEY_SLOTS])

    async def _notify(self, report: Characteristic[bytes], value: bytes) -> None:
        # force=True, because bumble forgets the subscriptions at a disconnection; see _encrypted.
        await self.device.notify_subscriber(self.link, report, value, force=True)

    # -- services and advertisement

    def _services(self) -> list[Service]:
        has_cursor = self.settings["cursor"]
        report_map = REPORT_MAP + (CURSOR_MAP if has_cursor else b"")
        return [
            Service(
                GATT_DEVICE_INFORMATION_SERVICE, [_constant(GATT_PNP_ID_CHARACTERISTIC, PNP_ID)]
            ),
            Service(
                GATT_HUMAN_INTERFACE_DEVICE_SERVICE,
                [
                    _constant(GATT_PROTOCOL_MODE_CHARACTERISTIC, REPORT_PROTOCOL),
                    _constant(GATT_HID_INFORMATION_CHARACTERISTIC, HID_INFORMATION),
                    _constant(GATT_REPORT_MAP_CHARACTERISTIC, report_map),
                    Characteristic(
                        GATT_HID_CONTROL_POINT_CHARACTERISTIC, _BLIND_WRITE, _WRITABLE, bytes(1)
                    ),
                    self.keys,
                    self.controls,
                    *([self.cursor] if has_cursor else []),
                ],
            ),
            Service(GATT_BATTERY_SERVICE, [self.level]),
        ]

    def _advertisement(self) -> AdvertisingData:
        hid = bytes(GATT_HUMAN_INTERFACE_DEVICE_SERVICE)
        return AdvertisingData(
            [
                (AdvertisingData.FLAGS, LE_LIMITED_NO_BREDR),
                (AdvertisingData.COMPLETE_LOCAL_NAME, self.settings["name"].encode()),
                (AdvertisingData.INCOMPLETE_LIST_OF_16_BIT_SERVICE_CLASS_UUIDS, hid),
                (AdvertisingData.APPEARANCE, KEYBOARD_APPEARANCE.to_bytes(2, "little")),
            ]
        )


def _constant(uuid: Any, value: bytes) -> Characteristic[bytes]:
    return Characteristic(uuid, _READ, _READABLE, value)


def _report(number: int, value: bytes) -> Characteristic[bytes]:
    reference = Descriptor(
        GATT_REPORT_REFERENCE_DESCRIPTOR, _READABLE, bytes([number, _INPUT_REPORT])
    )
    return Characteristic(
        GATT_REPORT_CHARACTERISTIC,
        _READ | _WRITE | _NOTIFY,
        _READABLE | _WRITABLE,
        value,
        [reference],
    )
