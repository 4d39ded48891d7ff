"""The process of the emulated DualSense. hid-tools makes its reports."""

from __future__ import annotations

import asyncio
import contextlib
from typing import Any

from hidtools.device.sony_gamepad import PS5ControllerBluetooth

from harness.bluetooth.controllers.classic import SONY, ClassicHidPeer, Hid, is_open
from harness.bluetooth.controllers.firmware import CALIBRATION, short_dualsense_report
from harness.bluetooth.controllers.peer import RefusedError, log

# Axis -> offset of its value in input report 0x31. hid-tools does not support the triggers.
_TRIGGERS = {"ABS_Z": 6, "ABS_RZ": 7}
_STICKS = {
    "ABS_X": ("left", 0),
    "ABS_Y": ("left", 1),
    "ABS_RX": ("right", 0),
    "ABS_RY": ("right", 1),
}
_CRC_SEED = 0xA1
_CRC_OFFSET = 74

# The real gamepad sends hundreds of reports per second, which would keep an emulated machine busy.
# Two per second are enough for the kernel to learn the axes at rest.
STREAM_SECONDS = 0.5


class DualSensePeer(ClassicHidPeer):
    """The process of `harness.bluetooth.controllers.DualSense`."""

    name = "DualSense Wireless Controller"
    service = "Wireless Controller"
    class_of_device = 0x2508
    vendor_product_version = (0x054C, 0x0CE6, 0x0100)

    def make(self, source: Any, sink: Any) -> Any:
        self.settings = SONY | self.settings
        self.sends_full_reports = False
        self.pad = PS5ControllerBluetooth()
        self.pad.buttons = tuple(self.pad.buttons_map)
        self.triggers = dict.fromkeys(_TRIGGERS, 0)
        return super().make(source, sink)

    def address(self) -> str:
        text = super().address()
        # hid-playstation reads the gamepad's address from feature report 0x09.
        self.pad.uniq = text.lower()
        self._spawn(self._stream())
        return text

    def descriptor(self) -> bytes:
        return bytes(self.pad.report_descriptor)

    def on_connected(self) -> None:
        super().on_connected()
        self.sends_full_reports = False

    # -- commands

    async def press(self, name: str) -> None:
        self._button(name, True)

    async def release(self, name: str) -> None:
        self._button(name, False)

    async def move(self, axes: dict[str, int]) -> None:
        for name, value in axes.items():
            if name in _STICKS:
                stick, index = _STICKS[name]
                axis_values = list(getattr(self.pad, stick))
                axis_values[index] = value
                setattr(self.pad, stick, tuple(axis_values))
            elif name in _TRIGGERS:
                self.triggers[name] = value
            elif name == "HAT":
                self.pad.hat_switch = value
            else:
                raise RefusedError(f"no axis {name}")
        self.report()

    async def update_firmware(self, version: int) -> None:
        vendor, product, _ = self.vendor_product_version
        self.vendor_product_version = (vendor, product, version)
        self.device.sdp_service_records = self._records()

    async def _reset(self) -> None:
        await super()._reset()  # this cancels all tasks, including `_stream`
        self._spawn(self._stream())

    async def _stream(self) -> None:
        while True:
            await asyncio.sleep(STREAM_SECONDS)
            if self.hid.l2cap_intr_channel:
                with contextlib.suppress(Exception):
                    self.report()

    # -- reports

    def _button(self, name: str, down: bool) -> None:
        number = next(
            (index for index, button in self.pad.buttons_map.items() if button == name), None
        )
        if number is None:
            raise RefusedError(f"no button {name}")
        if is_open(self.hid.l2cap_intr_channel):
            self.report(buttons={number: down})
        elif down:
            raise RefusedError("the host has not opened HID")
        else:
            # Record a release that happens while the gamepad is off. Otherwise the gamepad would
            # reconnect with the button still down.
            self.pad.create_report(buttons={number: down})

    def report(self, **changes: Any) -> None:
        report = self.pad.create_report(**changes)
        for name, offset in _TRIGGERS.items():
            report[offset] = self.triggers[name]
        if self.sends_full_reports:
            self.pad._sign_report(report, _CRC_SEED, _CRC_OFFSET)
            self.hid.send_data(bytes(report))
        else:
            self.hid.send_data(short_dualsense_report(bytes(report)))

    def _get_report(self, number: int, report_type: int, _size: int) -> Any:
        if number == CALIBRATION:
            self.sends_full_reports = True
        error, data = self.pad.get_report(None, number, report_type)
        log(f"get report {number:#x}: {'unknown' if error else f'{len(data)} bytes'}")
        known = Hid.GetSetReturn.SUCCESS
        unknown = Hid.GetSetReturn.REPORT_ID_NOT_FOUND
        if error:
            return Hid.GetSetStatus(status=unknown)
        return Hid.GetSetStatus(data=bytes(data[1:]), status=known)
