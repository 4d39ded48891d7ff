"""The answers that each emulated model has to give, so that its kernel driver accepts it."""

from __future__ import annotations

import struct
import zlib
from typing import Any

from harness.bluetooth.controllers import layout
from harness.bluetooth.controllers.models import Model
from harness.bluetooth.controllers.reports import SWITCH_CENTRE

# Sony's gamepads send the short input report 0x01 until the host has read this feature report.
CALIBRATION = 0x05


def short_dualsense_report(full: bytes) -> bytes:
    """Return the sticks, buttons and triggers of a DualSense's report 0x31 as report 0x01."""
    return b"\x01" + full[2:6] + full[9:12] + full[6:8]


class Firmware:
    """The firmware of a generic HID device, whose report descriptor describes it completely.

    Subclasses add the protocol of a vendor. `streams` is true if the device repeats its state all
    the time, and `is_silent` is true while it does not send that state.
    """

    streams = is_silent = False

    def __init__(self, model: Model) -> None:
        self.model = model

    def descriptor(self) -> bytes:
        """Return the report descriptor."""
        return layout.descriptor(self.model.reports)

    def connected(self, address: str) -> None:
        """Prepare for a new connection. `address` is the device's own Bluetooth address."""

    def signed(self, report: bytes) -> bytes:
        """Return the input report as the device sends it, for example with a checksum."""
        return report

    def feature(self, number: int, report_type: int) -> bytes | None:
        """Return a feature report without its report ID, or None if the device lacks it."""
        return None

    def answer(self, output: bytes, state: bytes) -> bytes | None:
        """Return the input report that answers an output report, or None if it gets no answer.

        `state` is the last input report. It is needed because an answer also contains the buttons.
        """
        return None


class PlayStation(Firmware):
    """The firmware of Sony's gamepads. hid-tools provides the descriptors and feature reports."""

    streams = True
    _DUALSENSE = 0x0CE6
    _INPUT_HEADER = b"\xa1"

    def __init__(self, model: Model) -> None:
        from hidtools.device import sony_gamepad as sony

        super().__init__(model)
        self._is_dualsense = model.ids[1] == self._DUALSENSE
        kind = sony.PS5ControllerBluetooth if self._is_dualsense else sony.PS4ControllerBluetooth
        self._pad: Any = kind()
        self._sends_full_reports = False

    def descriptor(self) -> bytes:
        return bytes(self._pad.report_descriptor)

    def connected(self, address: str) -> None:
        self._pad.uniq = address.lower()
        self._sends_full_reports = False

    def signed(self, report: bytes) -> bytes:
        if self._sends_full_reports:
            return report + struct.pack("<I", zlib.crc32(self._INPUT_HEADER + report))
        if self._is_dualsense:
            return short_dualsense_report(report)
        return b"\x01" + report[3:12]

    def feature(self, number: int, report_type: int) -> bytes | None:
        if number == CALIBRATION:
            self._sends_full_reports = True
        error, data = self._pad.get_report(None, number, report_type)
        return None if error else bytes(data[1:])


class Switch(Firmware):
    """The firmware of Nintendo's Switch controllers.

    It answers the subcommands of drivers/hid/hid-nintendo.c, and sends full input reports only
    after the driver has asked for them.
    """

    streams = True
    _COMMAND = 0x01
    _RUMBLE = 0x10
    _REPLY = 0x21
    _SIZE = 48
    _DEVICE_INFO = 0x02
    _REPORT_MODE = 0x03
    _READ_FLASH = 0x10
    _ACKNOWLEDGED = 0x80
    _TYPES = {0x2007: 2, 0x2009: 3}  # noqa: RUF012
    # Calibration data. `_STICK` contains a stick's centre and its travel in each direction, and
    # `_MOTION` the offsets and scales of the motion sensor.
    _STICK = (SWITCH_CENTRE | SWITCH_CENTRE << 12).to_bytes(3, "little") * 3
    _MOTION = struct.pack("<12h", *[0] * 3, *[16384] * 3, *[0] * 3, *[13371] * 3)
    _FLASH = {0x603D: _STICK, 0x6046: _STICK, 0x6020: _MOTION}  # noqa: RUF012

    def descriptor(self) -> bytes:
        inputs = dict.fromkeys((self._REPLY, self.model.reports[0].number), self._SIZE)
        return layout.vendor_descriptor(
            inputs, {self._COMMAND: self._SIZE, self._RUMBLE: self._SIZE}
        )

    def connected(self, address: str) -> None:
        self._address = bytes.fromhex(address.replace(":", ""))
        self.is_silent = True

    def answer(self, output: bytes, state: bytes) -> bytes | None:
        if output[0] != self._COMMAND:
            return None
        command = output[10]
        arguments = output[11:]
        data = b""
        if command == self._DEVICE_INFO:
            data = bytes([4, 0, self._TYPES[self.model.ids[1]], 2]) + self._address
        elif command == self._READ_FLASH:
            start, size = struct.unpack_from("<IB", arguments)
            data = arguments[:5] + self._FLASH.get(start, b"").ljust(size, b"\xff")[:size]
        elif command == self._REPORT_MODE:
            self.is_silent = False
        reply = bytes([self._REPLY, *state[1:13], self._ACKNOWLEDGED, command, *data])
        return reply.ljust(1 + self._SIZE, b"\0")


class Wii(Firmware):
    """The firmware of a Wii Remote without an extension.

    It answers the requests of drivers/hid/hid-wiimote-core.c.
    """

    _STATUS = 0x15
    _WRITE = 0x16
    _READ = 0x17
    _CAMERA = 0xB0
    _STATUS_REPLY = 0x20
    _READ_REPLY = 0x21
    _RESULT = 0x22
    _CAMERA_SWITCHES = (0x13, 0x1A)
    _NOTHING_THERE = 7
    _BATTERY = 0xC0

    def descriptor(self) -> bytes:
        inputs = {self._STATUS_REPLY: 6, self._READ_REPLY: 21, self._RESULT: 4, 0x33: 17}
        return layout.vendor_descriptor(inputs, dict.fromkeys(range(0x10, 0x1B), 21))

    def answer(self, output: bytes, state: bytes) -> bytes | None:
        buttons = state[1:3]
        if output[0] == self._STATUS:
            return bytes([self._STATUS_REPLY, *buttons, 0, 0, 0, self._BATTERY])
        if output[0] == self._WRITE:
            error = 0 if output[2] == self._CAMERA else self._NOTHING_THERE
            return bytes([self._RESULT, *buttons, self._WRITE, error])
        if output[0] in self._CAMERA_SWITCHES:
            return bytes([self._RESULT, *buttons, output[0], 0])
        if output[0] == self._READ:
            return bytes([self._READ_REPLY, *buttons, self._NOTHING_THERE, *output[3:5]]) + bytes(
                16
            )
        return None


def firmware_of(model: Model) -> Firmware:
    """Return new firmware for a model."""
    kinds = {"playstation": PlayStation, "nintendo": Switch, "wiimote": Wii}
    return kinds.get(model.driver, Firmware)(model)
