"""The processes of the controllers in `models.py`: one class for BR/EDR, and one for LE."""

from __future__ import annotations

import asyncio
import contextlib
import os
from typing import Any

from bumble.hci import Address, HCI_PIN_Code_Request_Reply_Command, OwnAddressType
from bumble.pairing import PairingConfig

from harness.bluetooth.controllers import layout
from harness.bluetooth.controllers.classic import SONY, ClassicHidPeer, Hid
from harness.bluetooth.controllers.dualsense import STREAM_SECONDS
from harness.bluetooth.controllers.firmware import firmware_of
from harness.bluetooth.controllers.le import LeHidPeer
from harness.bluetooth.controllers.models import MODELS
from harness.bluetooth.controllers.peer import RefusedError
from harness.bluetooth.controllers.reports import XBOX_RUMBLE

# The pause between two reports. A real device sends its stored reports one per connection event.
_REPORT_SECONDS = 0.01


class ClassicModelPeer(ClassicHidPeer):
    """The process of `harness.bluetooth.controllers.Modelled` for BR/EDR."""

    def make(self, source: Any, sink: Any) -> Any:
        self.model = model = MODELS[self.settings["model"]]
        self.name = self.service = model.name
        self.class_of_device = model.kind
        self.vendor_product_version = model.ids
        self.simple_pairing = model.driver != "wiimote"
        if model.driver == "playstation":
            self.settings = SONY | self.settings
        self.settings.setdefault("waits", "once" if model.waits else "")
        self.firmware = firmware_of(model)
        self.state = model.reports[0].at_rest()
        self.is_deaf = False
        device = super().make(source, sink)
        if model.pairs_without_question and not self.settings.get("asks"):
            device.pairing_config_factory = lambda _link: PairingConfig(mitm=False)
        self.hid.on("interrupt_data", self._output)
        device.host.remove_all_listeners("pin_code_request")
        device.host.on("pin_code_request", lambda host: self._spawn(self._answer_pin(host)))
        if self.firmware.streams:
            self._spawn(self._stream())
        return device

    def descriptor(self) -> bytes:
        return bytes.fromhex(self.settings.get("descriptor", "")) or self.firmware.descriptor()

    async def send(self, reports: list[str]) -> None:
        if self.hid.l2cap_intr_channel is None:
            raise RefusedError("the host has not opened HID")
        for report in map(bytes.fromhex, reports):
            self.state = report
            self.hid.send_data(self.firmware.signed(report))

    async def sleep(self) -> None:
        await self._leave(self.model.sleep)

    async def ignore_driver(self) -> None:
        self.is_deaf = True

    def on_disconnected(self, by_host: bool) -> None:
        super().on_disconnected(by_host)
        self.is_deaf = False

    async def _reset(self) -> None:
        await super()._reset()
        if self.firmware.streams:
            self._spawn(self._stream())

    def on_connected(self) -> None:
        super().on_connected()
        self.firmware.connected(self.address())
        self.state = self.model.reports[0].at_rest()

    def report(self) -> None:
        if self.firmware.streams and not self.firmware.is_silent:
            self.hid.send_data(self.firmware.signed(self.state))

    async def _stream(self) -> None:
        while True:
            await asyncio.sleep(self.settings.get("stream_seconds", STREAM_SECONDS))
            with contextlib.suppress(Exception):  # the host has closed the channel
                self.report()

    async def _answer_pin(self, host: Address) -> None:
        """Answer a PIN request as a Wii Remote does, with the six bytes of the host's address.

        See BlueZ, plugins/autopair.c.
        """
        reply = HCI_PIN_Code_Request_Reply_Command(
            bd_addr=host, pin_code_length=6, pin_code=bytes(host)
        )
        await self.device.host.send_sync_command(reply)

    def _output(self, message: bytes) -> None:
        # The first byte of the message is the HIDP header.
        reply = self.firmware.answer(message[1:], self.state)
        if reply and not (self.is_deaf or self.settings.get("never_answers")):
            self.hid.send_data(reply)

    def _get_report(self, number: int, report_type: int, size: int) -> Any:
        data = self.firmware.feature(number, report_type)
        if data is None:
            return super()._get_report(number, report_type, size)
        return Hid.GetSetStatus(data=data, status=Hid.GetSetReturn.SUCCESS)


class LeModelPeer(LeHidPeer):
    """The process of `harness.bluetooth.controllers.Modelled` for LE."""

    def make(self, source: Any, sink: Any) -> Any:
        self.model = model = MODELS[self.settings["model"]]
        self.settings |= {"name": model.name, "battery": 55}
        self.appearance = self.settings.get("appearance", model.kind)
        self.vendor_product_version = model.ids
        self.stored: list[str] = []
        self.output_reports = (XBOX_RUMBLE,) if model.driver == "microsoft" else ()
        identity = PairingConfig.AddressType.RANDOM
        if model.address == "public":
            self.address_type = OwnAddressType.PUBLIC
            identity = PairingConfig.AddressType.PUBLIC
        device = super().make(source, sink)
        device.irk = os.urandom(16)
        device.le_privacy_enabled = model.address == "private"
        device.pairing_config_factory = lambda _link: PairingConfig(
            mitm=False, identity_address_type=identity
        )
        return device

    def descriptor(self) -> bytes:
        own = bytes.fromhex(self.settings.get("descriptor", ""))
        return own or layout.descriptor(self.model.reports)

    def at_rest(self) -> list[bytes]:
        own = [bytes.fromhex(report) for report in self.settings.get("at_rest", ())]
        return own or [report.at_rest() for report in self.model.reports]

    async def send(self, reports: list[str]) -> None:
        for report in reports:
            await self.notify(bytes.fromhex(report))
            await asyncio.sleep(_REPORT_SECONDS)

    async def sleep(self) -> None:
        await self._leave(self.model.sleep)

    async def wake_and_send(self, reports: list[str]) -> None:
        self.stored = reports
        await self.wake()

    async def forget_host(self) -> None:
        await self.lose_keys()
        await self.hide()

    def _encrypted(self) -> None:
        super()._encrypted()
        stored = self.stored
        self.stored = []
        self.sending = asyncio.create_task(self.send(stored))
