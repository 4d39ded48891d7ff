"""Emulate a gamepad that is plugged into the node with a USB cable.

The gamepad is a uhid device on the USB bus, so the kernel binds its real driver to it. `on_radio`
creates the same gamepad as bluetoothd would, for tests that need no Bluetooth stack.
"""

from __future__ import annotations

import os
import select
import struct
import threading
from collections.abc import Iterator
from contextlib import AbstractContextManager, contextmanager
from typing import Any

from harness.bluetooth.controllers import layout
from harness.bluetooth.controllers.firmware import Firmware, Switch, firmware_of
from harness.bluetooth.controllers.models import Model
from harness.bluetooth.controllers.outputs import Shown, shown_by

# include/uapi/linux/uhid.h
_OUTPUT, _GET_REPORT, _GET_REPLY, _CREATE2, _INPUT2, _SET_REPORT, _SET_REPLY = 6, *range(9, 15)
_CREATE = struct.Struct("<I128s64s64sHHIIII")
_MAX_DATA = 4096
_BUS_USB = 3
_BUS_BLUETOOTH = 5
_EIO = 5
_PHYS = b"usb-0000:00:14.0-1/input3"
RADIO = "04:4A:69:66:92:27"
# The reports of Sony's gamepads differ between Bluetooth and USB only in how they begin and end.
# This is the length of the header of an input report on Bluetooth, by report ID.
_INPUT_HEADERS = {0x31: 2, 0x11: 3}
_USB_INPUT_SIZE = 64
# The header of an output report on Bluetooth, by its report ID on USB.
_OUTPUT_HEADERS = {0x02: b"\x31\x00\x10", 0x05: b"\x11\xc0\x00"}
# A Switch controller confirms each command for USB (hid-nintendo.c, joycon_send_usb).
_USB_COMMAND = 0x80
_USB_RESPONSE = 0x81


class _WiredPlayStation(Firmware):
    def __init__(self, model: Model) -> None:
        from hidtools.device import sony_gamepad as sony

        super().__init__(model)
        self._pad: Any = (
            sony.PS5ControllerUSB if model.ids[1] == 0x0CE6 else sony.PS4ControllerUSB
        )()

    def descriptor(self) -> bytes:
        return bytes(self._pad.report_descriptor)

    def connected(self, address: str) -> None:
        self._pad.uniq = address.lower()

    def signed(self, report: bytes) -> bytes:
        return (b"\x01" + report[_INPUT_HEADERS[report[0]] :])[:_USB_INPUT_SIZE]

    def feature(self, number: int, report_type: int) -> bytes | None:
        error, data = self._pad.get_report(None, number, report_type)
        return None if error else bytes(data[1:])


class _WiredSwitch(Switch):
    def descriptor(self) -> bytes:
        inputs = dict.fromkeys(
            (self._REPLY, self.model.reports[0].number, _USB_RESPONSE), self._SIZE
        )
        outputs = dict.fromkeys((self._COMMAND, self._RUMBLE, _USB_COMMAND), self._SIZE)
        return layout.vendor_descriptor(inputs, outputs)

    def answer(self, output: bytes, state: bytes) -> bytes | None:
        if output[0] == _USB_COMMAND:
            return bytes([_USB_RESPONSE, output[1]]).ljust(1 + self._SIZE, b"\0")
        return super().answer(output, state)


class UhidGamepad:
    """An emulated gamepad. All its reports have the form that they have on Bluetooth.

    `outputs` are the output reports that it has received. `requests` are the numbers of the feature
    reports that were read, and `writes` the numbers of those that were written.
    """

    def __init__(self, fd: int, firmware: Firmware) -> None:
        self.model = firmware.model
        self.outputs: list[bytes] = []
        self.requests: list[int] = []
        self.writes: list[int] = []
        self._fd = fd
        self._firmware = firmware
        self._state = self.model.reports[0].at_rest()

    @property
    def shown(self) -> Shown:
        """The state of the gamepad's motors, lights and triggers."""
        return shown_by(list(self.outputs))

    def send(self, report: bytes) -> None:
        """Send an input report, which begins with its report ID and lacks the checksum."""
        self._state = report
        self._write(self._firmware.signed(report))

    def press(self) -> None:
        """Press the model's button."""
        self.send(self.model.reports[0].having(*self.model.button[1:]))

    def release(self) -> None:
        """Release everything."""
        self.send(self.model.reports[0].at_rest())

    def serve(self, unplugged: threading.Event) -> None:
        """Answer the kernel until the event is set."""
        while not unplugged.is_set():
            if select.select([self._fd], [], [], 0.03)[0]:
                self._answer(os.read(self._fd, 2 * _MAX_DATA))
            elif self.model.driver == "nintendo" and not self._firmware.is_silent:
                # hid-nintendo sends an output report only after an input report.
                self._write(self._state)

    def _answer(self, event: bytes) -> None:
        kind, request, number, report_type = struct.unpack_from("<IIBB", event)
        if kind == _OUTPUT:
            (size,) = struct.unpack_from("<H", event, 4 + _MAX_DATA)
            report = event[4 : 4 + size]
            if report[0] != _USB_COMMAND:
                self.outputs.append(_OUTPUT_HEADERS.get(report[0], report[:1]) + report[1:])
            if reply := self._firmware.answer(report, self._state):
                self._write(reply)
        elif kind == _GET_REPORT:
            self.requests.append(number)
            data = self._firmware.feature(number, report_type)
            report = b"" if data is None else bytes([number, *data])
            header = struct.pack("<IIHH", _GET_REPLY, request, 0 if report else _EIO, len(report))
            os.write(self._fd, header + report)
        elif kind == _SET_REPORT:
            self.writes.append(number)
            os.write(self._fd, struct.pack("<IIH", _SET_REPLY, request, 0))

    def _write(self, report: bytes) -> None:
        os.write(self._fd, struct.pack("<IH", _INPUT2, len(report)) + report)


def on_cable(model: Model, address: str) -> AbstractContextManager[UhidGamepad]:
    """Emulate a gamepad of this model on a USB cable while the block runs.

    As with usbhid, the HID device is created without the Bluetooth `address`. Only the gamepad's
    driver learns the address, by asking the device. The device has another name and version than
    on Bluetooth, as real ones do.
    """
    firmware = _WiredSwitch(model) if model.driver == "nintendo" else _WiredPlayStation(model)
    firmware.connected(address)
    names = (f"Maker {model.name}".encode(), _PHYS, b"")
    return _connected(firmware, names, (_BUS_USB, *model.ids[:2], 0x0111))


def on_radio(model: Model, address: str) -> AbstractContextManager[UhidGamepad]:
    """Emulate a gamepad that is connected to the radio `RADIO` while the block runs."""
    firmware = firmware_of(model)
    firmware.connected(address)
    names = (model.name.encode(), RADIO.lower().encode(), address.lower().encode())
    return _connected(firmware, names, (_BUS_BLUETOOTH, *model.ids))


@contextmanager
def _connected(
    firmware: Firmware, names: tuple[bytes, ...], ids: tuple[int, ...]
) -> Iterator[UhidGamepad]:
    descriptor = firmware.descriptor()
    unplugged = threading.Event()
    fd = os.open("/dev/uhid", os.O_RDWR)
    os.write(fd, _CREATE.pack(_CREATE2, *names, len(descriptor), *ids, 0) + descriptor)
    gamepad = UhidGamepad(fd, firmware)
    serving = threading.Thread(target=gamepad.serve, args=(unplugged,), daemon=True)
    serving.start()
    try:
        yield gamepad
    finally:
        unplugged.set()
        serving.join()
        os.close(fd)
