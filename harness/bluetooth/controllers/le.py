"""The base class of the emulated LE input devices: advertising, and HID over GATT (HOGP 1.1)."""

from __future__ import annotations

import asyncio
import struct
from collections.abc import Iterable
from typing import Any

from bumble.core import AdvertisingData
from bumble.device import AdvertisingType, Device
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
    CharacteristicValue,
    Descriptor,
    Service,
)
from bumble.hci import (
    HCI_SUCCESS,
    HCI_UNKNOWN_ADVERTISING_IDENTIFIER_ERROR,
    HCI_UNKNOWN_CONNECTION_IDENTIFIER_ERROR,
    Address,
    HCI_Disconnection_Complete_Event,
    HCI_Error,
    HCI_LE_Read_Remote_Features_Command,
    OwnAddressType,
)

from harness.bluetooth.controllers.peer import LINK_TIMEOUT, Peer, RefusedError, uninterrupted

USB_VENDOR_IDS = 0x02
# bcdHID 1.11, no country, remote wake and normally connectable.
HID_INFORMATION = bytes([0x11, 0x01, 0x00, 0x03])
REPORT_PROTOCOL = bytes([0x01])
LE_LIMITED_NO_BREDR = bytes([0x05])

# Time for the host to receive an advertisement and connect, even on an emulated machine.
_ADVERTISING_SECONDS = 5.0
_SUPERVISION_SECONDS = 2.0
# The kernel gives bluetoothd's socket the identity address only 0.2 s after a pairing (Linux,
# net/bluetooth/smp.c, ID_ADDR_TIMEOUT). An input device that is created earlier gets the private
# address. Over a real radio the discovery of the services takes longer than that, but btvirt has no
# connection interval.
_DISCOVERY_SECONDS = 0.3
# The room for the name among the 31 bytes of an advertisement. Linux 5.10 drops a longer
# advertisement.
_NAME_BYTES = 18

_READ = Characteristic.Properties.READ
_WRITE = Characteristic.Properties.WRITE
_NOTIFY = Characteristic.Properties.NOTIFY
_BLIND_WRITE = Characteristic.Properties.WRITE_WITHOUT_RESPONSE
_READABLE = Characteristic.READABLE
_WRITABLE = Characteristic.WRITEABLE
# A Logitech K600 answers an access to its reports or its report map only on an encrypted link.
_READABLE_ENCRYPTED = _READABLE | Characteristic.READ_REQUIRES_ENCRYPTION
_WRITABLE_ENCRYPTED = _WRITABLE | Characteristic.WRITE_REQUIRES_ENCRYPTION
_INPUT_REPORT = 0x01
_OUTPUT_REPORT = 0x02


class LeHidPeer(Peer):
    """The base class of an emulated LE input device. Subclasses send the input reports.

    It needs the settings `name`, `address` and `battery`. With the setting `directed`, it wakes as
    a Logitech K600, an MX Master 2S and a Steam Controller do; see `wake`.
    """

    appearance: int
    vendor_product_version: tuple[int, int, int]
    address_type = OwnAddressType.RANDOM
    output_reports: tuple[int, ...] = ()  # the report IDs

    def make(self, source: Any, sink: Any) -> Any:
        device = Device.with_hci(
            self.settings["name"], Address(self.settings["address"]), source, sink
        )
        self.bonded = False
        self.lost_keys = False
        self.host: Address | None = None  # the address of the last host that encrypted a link
        self.described_on: Any = None  # the last link on which the report map was read
        self.advertising: asyncio.Task[None] | None = None
        # Set each time the advertising starts.
        self.advertised = asyncio.Event()
        # Set when the host reads the battery level.
        self.battery_read = asyncio.Event()
        self.reports = {report[0]: _report(report[0], report[1:]) for report in self.at_rest()}
        next(iter(self.reports.values())).on("subscription", self._subscribed)
        device.add_services(self._services())
        device.advertising_data = bytes(self._advertisement())
        if len(self._name()[1]) > _NAME_BYTES:
            device.scan_response_data = bytes(AdvertisingData([self._name()]))
        return device

    def address(self) -> str:
        is_public = self.address_type == OwnAddressType.PUBLIC
        address = self.device.public_address if is_public else self.device.random_address
        return str(address).split("/")[0].upper()

    def descriptor(self) -> bytes:
        """Return the HID report descriptor."""
        raise NotImplementedError

    def at_rest(self) -> Iterable[bytes]:
        """Return each input report as it is while nothing is touched, with its report ID first."""
        raise NotImplementedError

    # -- commands

    async def advertise(self) -> None:
        await self.hide()
        if self.lost_keys or not self.link:
            self.advertising = asyncio.create_task(self._advertise())

    async def wake(self) -> None:
        """Advertise, so that the host connects.

        A bonded device with the setting `directed` advertises only to its host's address, at a high
        duty cycle. Its radio ends that after 1.28 seconds (Core, Vol 6 Part B 4.4.2.4.3), and the
        device does not try again until it is woken again.
        """
        if not (self.settings.get("directed") and self.bonded):
            await self.advertise()
            return
        await self.hide()
        if not self.link:
            await self.device.start_advertising(
                AdvertisingType.DIRECTED_CONNECTABLE_HIGH_DUTY, self.host, self.address_type
            )

    async def wait_silent(self) -> None:
        if self.device.is_advertising and not self.link:
            ended = asyncio.Event()
            self.device.legacy_advertising_set.once("termination", lambda _: ended.set())
            await ended.wait()

    async def hide(self) -> None:
        if self.advertising:
            self.advertising.cancel()
            await asyncio.gather(self.advertising, return_exceptions=True)
            self.advertising = None
        await self._stop_advertising()

    async def _stop_advertising(self) -> None:
        try:
            await self.device.stop_advertising()
        except HCI_Error as error:
            if error.error_code == HCI_UNKNOWN_ADVERTISING_IDENTIFIER_ERROR:
                # btvirt deletes an advertising set whose time has run out (bluez, emulator/btdev.c,
                # ext_adv_timeout).
                self.device.extended_advertising_sets.clear()
                self.device.legacy_advertising_set = None
                return
            # A connection has already stopped the advertising (COMMAND_DISALLOWED). bumble 0.0.236
            # overlooks that if the host connects before AdvertisingSet.start has returned, and then
            # never advertises again.
            self.device.legacy_advertising_set.enabled = False
            await self.device.stop_advertising()

    async def _advertise(self) -> None:
        """Restart the advertising every few seconds until a host connects.

        An old btvirt sends only one packet for each start. A new btvirt repeats the packet each
        second. If the host answers a packet just before a restart, its connection attempt falls
        into the pause and never completes. A device with the setting `steady` therefore never
        restarts. After `lose_keys`, the loop continues across connections until the device is
        paired again.
        """
        while self.lost_keys or not self.link:
            if not self.link and not (self.settings.get("steady") and self.device.is_advertising):
                await uninterrupted(self._advertise_once())
            await asyncio.sleep(_ADVERTISING_SECONDS)

    async def _advertise_once(self) -> None:
        await self._stop_advertising()
        await self.device.start_advertising(own_address_type=self.address_type)
        self.advertised.set()

    async def wait_advertisement(self) -> None:
        self.advertised.clear()
        await self.advertised.wait()

    async def set_battery(self, percentage: int) -> None:
        self.settings["battery"] = percentage
        self.battery_read.clear()
        if self.link:
            await self.device.notify_subscriber(
                self.link, self.level, bytes([percentage]), force=True
            )

    async def wait_battery_read(self) -> None:
        await self.battery_read.wait()

    async def lose_keys(self) -> None:
        await self.device.keystore.delete_all()
        self.bonded = False
        self.lost_keys = True
        await self.advertise()

    async def hold_key(self) -> None:
        host = self.device.host
        usual_provider = host.long_term_key_provider
        # Set when the host asks for the key.
        self.key_asked = asyncio.Event()
        # Set by `refuse_key`, which lets the answer go out.
        self.key_refused = asyncio.Event()

        async def refuse_once(*_: Any) -> None:
            host.long_term_key_provider = usual_provider
            self.key_asked.set()
            await self.key_refused.wait()

        host.long_term_key_provider = refuse_once
        await self.advertise()
        await self.key_asked.wait()

    async def refuse_key(self) -> None:
        ended = asyncio.Event()
        self.link.on("disconnection", lambda _: ended.set())
        self.key_refused.set()
        await ended.wait()
        await self.advertise()

    async def ask_for_interval(self, shortest: float, longest: float, link_layer: bool) -> None:
        units = (int(shortest / 1.25), int(longest / 1.25))
        if link_layer:
            await self.link.update_parameters(shortest, longest, 0, 4000)
        else:
            manager = self.device.l2cap_channel_manager
            await manager.update_connection_parameters(self.link, *units, 0, 400)

    # -- the connection

    def on_connected(self) -> None:
        self.link.on("connection_encryption_change", self._encrypted)
        self.supervision = asyncio.create_task(self._supervise(self.link))

    async def _supervise(self, link: Any) -> None:
        """Advertise again if the host's radio has dropped the link without telling the device.

        The kernel forgets a link that completes while it cancels the connection attempt, so it
        neither encrypts nor ends that link. btvirt drops the link at the next reset, and does not
        emulate the supervision timer (bluez, emulator/btdev.c, btdev_reset).
        """
        while True:
            await asyncio.sleep(_SUPERVISION_SECONDS)
            if self.link is not link or link.is_encrypted:
                return
            if await self._time_out(link):
                await self.advertise()

    async def _time_out(self, link: Any) -> bool:
        """End the link if btvirt has dropped it, and return whether that was the case."""
        probe = HCI_LE_Read_Remote_Features_Command(connection_handle=link.handle)
        status = await self.device.send_async_command(probe, check_status=False)
        is_lost = status == HCI_UNKNOWN_CONNECTION_IDENTIFIER_ERROR and self.link is link
        if is_lost:
            self.device.host.on_hci_disconnection_complete_event(
                HCI_Disconnection_Complete_Event(
                    status=HCI_SUCCESS, connection_handle=link.handle, reason=LINK_TIMEOUT
                )
            )
        return is_lost

    async def _leave(self, reason: int) -> None:
        # btvirt answers the disconnection of a lost link with handle 0, so bumble would wait
        # forever.
        if self.link and not self.link.is_encrypted:
            await self._time_out(self.link)
        await super()._leave(reason)

    def _subscribed(self, _link: Any, notify: bool, _indicate: bool) -> None:
        self.bonded = self.bonded or notify
        self.lost_keys = self.lost_keys and not notify
        self.emit(event="usable", usable=notify)

    def _encrypted(self) -> None:
        self.host = self.link.peer_address
        # The subscriptions of a bonded host persist (Core, Vol 3 Part G 3.3.3.3), so bluetoothd
        # does not write them again.
        if self.bonded:
            self.emit(event="usable", usable=True)
            # After this connection, the device advertises only when it is woken again.
            if self.advertising:
                self.advertising.cancel()

    async def notify(self, report: bytes) -> None:
        """Send an input report to the host. The first byte of `report` is the report ID."""
        if not self.link:
            raise RefusedError("no host is connected")
        if not self.link.is_encrypted:
            raise RefusedError("the host has not encrypted the link")
        # force=True, because bumble forgets the subscriptions at a disconnection; see _encrypted.
        characteristic = self.reports[report[0]]
        await self.device.notify_subscriber(self.link, characteristic, report[1:], force=True)

    # -- services and advertisement

    def _services(self) -> list[Service]:
        ids = struct.pack("<BHHH", USB_VENDOR_IDS, *self.vendor_product_version)
        self.level = level = Characteristic(
            GATT_BATTERY_LEVEL_CHARACTERISTIC,
            _READ | _NOTIFY,
            _READABLE,
            CharacteristicValue(read=self._read_battery),
        )
        return [
            Service(GATT_DEVICE_INFORMATION_SERVICE, [_constant(GATT_PNP_ID_CHARACTERISTIC, ids)]),
            Service(
                GATT_HUMAN_INTERFACE_DEVICE_SERVICE,
                [
                    _constant(GATT_PROTOCOL_MODE_CHARACTERISTIC, REPORT_PROTOCOL),
                    _constant(GATT_HID_INFORMATION_CHARACTERISTIC, HID_INFORMATION),
                    Characteristic(
                        GATT_REPORT_MAP_CHARACTERISTIC,
                        _READ,
                        _READABLE_ENCRYPTED,
                        CharacteristicValue(read=self._read_report_map),
                    ),
                    Characteristic(
                        GATT_HID_CONTROL_POINT_CHARACTERISTIC, _BLIND_WRITE, _WRITABLE, bytes(1)
                    ),
                    *self.reports.values(),
                    *map(self._output, self.output_reports),
                ],
            ),
            Service(GATT_BATTERY_SERVICE, [level]),
        ]

    async def _read_report_map(self, link: Any) -> bytes:
        if self.device.le_privacy_enabled and link is not self.described_on:
            self.described_on = link
            await asyncio.sleep(_DISCOVERY_SECONDS)
        return self.descriptor()

    def _read_battery(self, _link: Any) -> bytes:
        self.battery_read.set()
        return bytes([self.settings["battery"]])

    def _output(self, number: int) -> Characteristic[bytes]:
        def write(_link: Any, data: bytes) -> None:
            self.emit(event="output", report=bytes([number, *data]).hex())

        return Characteristic(
            GATT_REPORT_CHARACTERISTIC,
            _READ | _WRITE | _BLIND_WRITE,
            _READABLE_ENCRYPTED | _WRITABLE_ENCRYPTED,
            CharacteristicValue(read=lambda _link: b"", write=write),
            [_reference(number, _OUTPUT_REPORT)],
        )

    def _name(self) -> tuple[Any, bytes]:
        if short := self.settings.get("short_name"):
            return AdvertisingData.SHORTENED_LOCAL_NAME, short.encode()
        return AdvertisingData.COMPLETE_LOCAL_NAME, self.settings["name"].encode()

    def _advertisement(self) -> AdvertisingData:
        hid = bytes(GATT_HUMAN_INTERFACE_DEVICE_SERVICE)
        return AdvertisingData(
            [
                (AdvertisingData.FLAGS, LE_LIMITED_NO_BREDR),
                *([self._name()] if len(self._name()[1]) <= _NAME_BYTES else []),
                (AdvertisingData.INCOMPLETE_LIST_OF_16_BIT_SERVICE_CLASS_UUIDS, hid),
                (AdvertisingData.APPEARANCE, self.appearance.to_bytes(2, "little")),
            ]
        )


def _constant(uuid: Any, value: bytes) -> Characteristic[bytes]:
    return Characteristic(uuid, _READ, _READABLE, value)


def _reference(number: int, kind: int) -> Descriptor:
    return Descriptor(GATT_REPORT_REFERENCE_DESCRIPTOR, _READABLE, bytes([number, kind]))


def _report(number: int, value: bytes) -> Characteristic[bytes]:
    return Characteristic(
        GATT_REPORT_CHARACTERISTIC,
        _READ | _WRITE | _NOTIFY,
        _READABLE_ENCRYPTED | _WRITABLE_ENCRYPTED,
        value,
        [_reference(number, _INPUT_REPORT)],
    )
