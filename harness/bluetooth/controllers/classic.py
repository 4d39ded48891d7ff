"""The base class of the emulated BR/EDR input devices: SDP records, HID channels, reconnections.

The values of the SDP records are from the HID profile 1.1, section 5.3, and the Device ID profile
1.3. The order of the steps at a wake is from the traces of real gamepads in darthcloud/bt_traces.
"""

from __future__ import annotations

import asyncio
import contextlib
from collections.abc import Callable
from typing import Any

from bumble.core import (
    BT_HIDP_PROTOCOL_ID,
    BT_HUMAN_INTERFACE_DEVICE_SERVICE,
    BT_L2CAP_PROTOCOL_ID,
    UUID,
    ConnectionError,  # noqa: A004 - bumble's own
    PhysicalTransport,
)
from bumble.device import Connection, Device, DeviceConfiguration
from bumble.hci import HCI_PAGE_TIMEOUT_ERROR, Address
from bumble.hid import HID_CONTROL_PSM, HID_INTERRUPT_PSM
from bumble.hid import Device as HidDevice
from bumble.l2cap import L2capError
from bumble.sdp import SDP_PUBLIC_BROWSE_ROOT, DataElement, ServiceAttribute
from bumble.sdp import Client as SdpClient

from harness.bluetooth.controllers.peer import Peer, RefusedError, log

# The MTU of a peer that sends no MTU option (Core 5.4, Vol 3 Part A 5.1).
DEFAULT_MTU = 672
# After a pairing, bluetoothd reads the SDP records and drops the connection. A device that does
# not wait for the host then reconnects after `_RECONNECT_SECONDS`, at most `_RECONNECTS` times.
_RECONNECT_SECONDS = 1.0
_RECONNECTS = 5
# The host accepts connections again about 25 ms after a disconnection. A real page (a connection
# attempt) lasts 5.12 s and bridges that gap, but a page in btvirt does not, so the device waits.
_PAGE_SCAN_SECONDS = 0.3
# The default of the setting `features_pause`. A real Xbox One S authenticates at once, but its
# encryption ends 11 ms after the host has read its features. btvirt often reverses that order, and
# Linux then does not report the connection (hci_remote_ext_features_evt).
_FEATURES_SECONDS = 0.5
# How long a refused device waits for the host to open HID or to end the link.
_REFUSED_SECONDS = 20.0


def is_open(channel: Any) -> bool:
    """Return whether an L2CAP channel is open. bumble keeps a channel that the host has closed."""
    return channel is not None and channel.state == channel.State.OPEN


# The settings with which a device behaves like Sony's gamepads.
SONY = {"waits": "once", "asks_for_services": True, "insists": True}


class Hid(HidDevice):  # type: ignore[misc]
    """bumble's HID device, changed to use the default MTU if the host sends no MTU option.

    Like the DualSense of BlueZ issue 1765, it sends nothing on a second pair of channels.
    """

    def __init__(self, device: Any, usable: Callable[[], None]) -> None:
        super().__init__(device)
        self._usable = usable

    def on_l2cap_channel_open(self, l2cap_channel: Any) -> None:
        is_control = l2cap_channel.psm == HID_CONTROL_PSM
        if not is_open(self.l2cap_ctrl_channel if is_control else self.l2cap_intr_channel):
            super().on_l2cap_channel_open(l2cap_channel)
            self.settle()

    async def open(self, link: Any) -> None:
        """Open both HID channels to the host."""
        self.connection = link
        self.remote_device_bd_address = link.peer_address
        await self.connect_control_channel()
        self.settle()
        await self.connect_interrupt_channel()
        self.settle()

    def settle(self) -> None:
        """Correct the MTU, and call `usable` when both channels are open."""
        for channel in (self.l2cap_ctrl_channel, self.l2cap_intr_channel):
            if channel:
                channel.peer_mtu = max(DEFAULT_MTU, channel.peer_mtu)
        if is_open(self.l2cap_ctrl_channel) and is_open(self.l2cap_intr_channel):
            self._usable()


class ClassicHidPeer(Peer):
    """The base class of an emulated BR/EDR input device. Subclasses send the input reports.

    `Controller.configure` describes the settings.
    """

    name: str
    service: str
    class_of_device: int
    vendor_product_version: tuple[int, int, int]
    # Whether the device supports Secure Simple Pairing. Devices before Bluetooth 2.1 do not.
    simple_pairing = True

    def make(self, source: Any, sink: Any) -> Any:
        keys = self.settings.get("keys")
        configuration = DeviceConfiguration(
            name=self.name,
            class_of_device=self.class_of_device,
            classic_enabled=True,
            classic_ssp_enabled=self.simple_pairing,
            le_enabled=False,
            keystore=f"JsonKeyStore:{keys}" if keys else None,
        )
        device = Device.from_config_with_hci(configuration, source, sink)
        self.host: Any = None
        self.tasks: set[asyncio.Task[None]] = set()
        self.awake = True
        self.reconnects = 0
        self.authenticated = self.in_use = self.was_refused = False
        # Set when the HID channels have been opened or the link has ended.
        self.settled = asyncio.Event()
        device.sdp_service_records = self._records()
        self.hid = Hid(device, self._opened)
        # The first byte is the header of HIDP.
        self.hid.on("interrupt_data", lambda data: self.emit(event="output", report=data[1:].hex()))
        # After a virtual cable unplug, each side deletes the other's keys (HID profile 1.1.1,
        # 4.5.2).
        self.hid.on("virtual_cable_unplug", lambda: self._spawn(device.keystore.delete_all()))
        self.hid.register_get_report_cb(self._get_report)
        self.hid.register_set_report_cb(self._set_report)
        return device

    def address(self) -> str:
        return str(self.device.public_address).split("/")[0].upper()

    def descriptor(self) -> bytes:
        """Return the HID report descriptor."""
        raise NotImplementedError

    def report(self) -> None:
        """Send the current state; called when the HID channels have been opened."""
        raise NotImplementedError

    # -- commands

    async def advertise(self) -> None:
        if self.authenticated and self.link is None:
            await self._reset()
        self.awake = True
        self.reconnects = 0 if self.settings.get("waits") else _RECONNECTS
        await self.device.set_discoverable(True)
        await self.device.set_connectable(True)

    async def hide(self) -> None:
        self.awake = False
        await self.device.set_discoverable(False)
        await self.device.set_connectable(False)

    async def forget_host(self) -> None:
        await self.device.keystore.delete_all()

    async def close_hid(self) -> None:
        if self.hid.l2cap_intr_channel is None:
            raise RefusedError("the host has not opened HID")
        self.in_use = False
        await self.hid.disconnect_interrupt_channel()
        await self.hid.disconnect_control_channel()
        self.emit(event="usable", usable=False)

    async def wake(self) -> None:
        if self.host is None:
            bonds = await self.device.keystore.get_all()
            if not bonds:
                raise RefusedError("cannot reconnect: the controller was never paired")
            self.host = bonds[-1][0]
        self.awake = True
        await self.device.set_connectable(True)
        if self.settings.get("waits") != "always":
            # bumble cancels whatever waits on a link that ends. That must not end this process.
            opening = asyncio.ensure_future(self._open())
            await asyncio.wait([opening])
            if opening.cancelled():
                raise RefusedError("the link has ended before HID was open")
            opening.result()
            await self._wait_for_hid()

    # -- the connection

    def _opened(self) -> None:
        self.reconnects = 0
        self.in_use = True
        self.was_refused = False
        self.settled.set()
        self.emit(event="usable", usable=True)

    def on_connected(self) -> None:
        self.host = self.link.peer_address

    def on_disconnected(self, by_host: bool) -> None:
        # Sony's gamepads switch off when the host disconnects, so the host cannot reconnect them.
        gives_up = self.was_refused or (by_host and self.in_use)
        if gives_up and self.settings.get("waits") != "always":
            self._spawn(self.hide())
        self.in_use = self.was_refused = False
        self.settled.set()
        paired_only = self.hid.l2cap_intr_channel is None
        self.hid.l2cap_intr_channel = self.hid.l2cap_ctrl_channel = None
        if paired_only and self.awake and self.reconnects:
            self.reconnects -= 1
            self._spawn(self._reconnect())

    async def _reconnect(self) -> None:
        """Reconnect and open HID after the host has dropped the connection of the pairing.

        No trace shows this. Sony's, Microsoft's and Nintendo's gamepads wait for the host instead.
        """
        await asyncio.sleep(_RECONNECT_SECONDS)
        if self.link is None and self.awake:
            log("reconnecting after the pairing")
            with contextlib.suppress(Exception):
                await self._open()

    async def _open(self) -> None:
        """Connect, and ask for the HID channels once, without waiting for the host's radio."""
        address = Address(str(self.host).split("/")[0], Address.PUBLIC_DEVICE_ADDRESS)
        asks_for_services = self.settings.get("asks_for_services")
        pause = self.settings.get("features_pause", 0 if asks_for_services else _FEATURES_SECONDS)
        link = self.link or await self._page(address, pause)
        if asks_for_services:
            await _ask_for_services(link)
            if link.is_encrypted and self.settings.get("rejects_early_encryption"):
                await self.sleep()
                raise RefusedError("the host has encrypted the link before it answered")
        self.authenticated = True
        await link.authenticate()
        if not self.settings.get("hasty"):
            await link.encrypt(True)
        if "pause" in self.settings:
            await asyncio.sleep(self.settings["pause"])
        if self.settings.get("insists") or not is_open(self.hid.l2cap_ctrl_channel):
            await self._ask_for_hid(link)

    async def _ask_for_hid(self, link: Connection) -> None:
        """Open the HID channels. No known device asks again after a refusal (xpadneo issue 96)."""
        try:
            await self.hid.open(link)
        except L2capError as error:
            log(f"the host has refused a channel: {error.error_name}")
            self.was_refused = self.link is link
            self.emit(event="refused")
            if self.settings.get("hangs_up"):
                await self.sleep()
            elif self.settings.get("hasty"):
                await link.encrypt(True)
        else:
            self.report()

    async def _wait_for_hid(self) -> None:
        """Return when both HID channels are open, whichever side has opened them."""
        if self.link and not is_open(self.hid.l2cap_intr_channel):
            self.settled.clear()
            with contextlib.suppress(TimeoutError):
                await asyncio.wait_for(self.settled.wait(), _REFUSED_SECONDS)
        if not is_open(self.hid.l2cap_intr_channel):
            raise RefusedError("the host has refused HID, and has not opened it")

    async def _reset(self) -> None:
        """Reset the device, so that btvirt forgets that it has ever started an authentication.

        If both sides have started an authentication, btvirt reports the end of the next pairing
        only to the side that confirms last (bluez 5.87, emulator/btdev.c, ssp_complete). The host
        may then wait for two minutes.
        """
        # Cancel the tasks only between two HCI commands. `peer.uninterrupted` explains why.
        async with self.device.host.command_semaphore:
            for task in self.tasks:
                task.cancel()
        await self.device.power_on()
        self.authenticated = False

    async def _page(self, host: Address, pause: float = _FEATURES_SECONDS) -> Connection:
        """Connect to the host, with a second try after a page timeout, and wait `pause` seconds.

        btvirt checks only at the start of a page whether the host accepts connections. It also
        accepts a page although the host has connected meanwhile, and the link then stalls. A real
        radio answers "Connection Already Exists" (Core Specification, Vol 1, Part F, 2.11).
        """
        await asyncio.sleep(_PAGE_SCAN_SECONDS)
        try:
            link = self.link or await self.device.connect(host, transport=PhysicalTransport.BR_EDR)
        except ConnectionError as error:
            if error.error_code != HCI_PAGE_TIMEOUT_ERROR:
                raise
            link = self.link or await self.device.connect(host, transport=PhysicalTransport.BR_EDR)
        await asyncio.sleep(pause)
        return link

    def _spawn(self, work: Any) -> None:
        task = asyncio.get_running_loop().create_task(work)
        self.tasks.add(task)
        task.add_done_callback(self.tasks.discard)

    # -- reports

    def _get_report(self, _number: int, _type: int, _size: int) -> Any:
        return Hid.GetSetStatus(status=Hid.GetSetReturn.REPORT_ID_NOT_FOUND)

    def _set_report(self, _number: int, _type: int, _size: int, _data: bytes) -> Any:
        return Hid.GetSetStatus(status=Hid.GetSetReturn.SUCCESS)

    # -- SDP

    def _records(self) -> dict[int, list[Any]]:
        """Return the SDP records by handle."""
        hid = _hid(self.service, self.class_of_device, self.descriptor())
        if self.settings.get("waits") == "always":
            # HIDReconnectInitiate and HIDNormallyConnectable
            hid |= {0x0205: DataElement.boolean(False), 0x020D: DataElement.boolean(True)}
        return {
            0x10001: _attributes(0x10001, hid),
            0x10002: _attributes(0x10002, _pnp(*self.vendor_product_version)),
        }


async def _ask_for_services(link: Connection) -> None:
    """Read the host's SDP records."""
    async with SdpClient(link) as client:
        search = client.search_attributes([BT_L2CAP_PROTOCOL_ID], [(0x0000, 0xFFFF)])
        await link.cancel_on_disconnection(search)


_U8 = DataElement.unsigned_integer_8
_U16 = DataElement.unsigned_integer_16
_U32 = DataElement.unsigned_integer_32
_LIST = DataElement.sequence
_PNP_SERVICE = UUID.from_16_bits(0x1200)
_REPORT_DESCRIPTOR = 0x22
_ENGLISH = 0x0409
_STRINGS_BASE = 0x0100


def _attributes(handle: int, values: dict[int, Any]) -> list[Any]:
    common = {0x0000: _U32(handle), 0x0005: _LIST([DataElement.uuid(SDP_PUBLIC_BROWSE_ROOT)])}
    return [ServiceAttribute(number, value) for number, value in {**common, **values}.items()]


def _profile(service: Any, version: int) -> Any:
    return _LIST([_LIST([DataElement.uuid(service), _U16(version)])])


def _stack(psm: int) -> Any:
    lower = _LIST([DataElement.uuid(BT_L2CAP_PROTOCOL_ID), _U16(psm)])
    return _LIST([lower, _LIST([DataElement.uuid(BT_HIDP_PROTOCOL_ID)])])


def _hid(service: str, class_of_device: int, report_descriptor: bytes) -> dict[int, Any]:
    descriptor = _LIST([_U8(_REPORT_DESCRIPTOR), DataElement.text_string(report_descriptor)])
    return {
        0x0001: _LIST([DataElement.uuid(BT_HUMAN_INTERFACE_DEVICE_SERVICE)]),
        0x0004: _stack(HID_CONTROL_PSM),
        0x000D: _LIST([_stack(HID_INTERRUPT_PSM)]),
        0x0009: _profile(BT_HUMAN_INTERFACE_DEVICE_SERVICE, 0x0101),
        0x0100: DataElement.text_string(service.encode()),
        0x0200: _U16(0x0100),  # HIDDeviceReleaseNumber
        0x0201: _U16(0x0111),  # HIDParserVersion
        0x0202: _U8(class_of_device & 0xFC),  # HIDDeviceSubclass
        0x0203: _U8(0x00),  # HIDCountryCode
        0x0204: DataElement.boolean(True),  # HIDVirtualCable
        0x0205: DataElement.boolean(True),  # HIDReconnectInitiate
        0x0206: _LIST([descriptor]),
        0x0207: _LIST([_LIST([_U16(_ENGLISH), _U16(_STRINGS_BASE)])]),
        0x020B: _U16(0x0100),  # HIDProfileVersion
        0x020E: DataElement.boolean(False),  # HIDBootDevice
    }


def _pnp(vendor: int, product: int, version: int) -> dict[int, Any]:
    return {
        0x0001: _LIST([DataElement.uuid(_PNP_SERVICE)]),
        0x0009: _profile(_PNP_SERVICE, 0x0103),
        0x0200: _U16(0x0103),  # SpecificationID
        0x0201: _U16(vendor),
        0x0202: _U16(product),
        0x0203: _U16(version),
        0x0204: DataElement.boolean(True),  # PrimaryRecord
        0x0205: _U16(0x0002),  # VendorIDSource: USB Implementer's Forum
    }
