"""Emulate a gamepad that is plugged into the node with a USB cable.

The gamepad is a uhid device on the USB bus, so the kernel binds its real driver to it.
"""

from __future__ import annotations

import os
import select
import struct
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from harness.bluetooth.controllers.firmware import Firmware, Switch
from harness.bluetooth.controllers.models import Model

# include/uapi/linux/uhid.h
_OUTPUT, _GET_REPORT, _GET_REPLY, _CREATE2, _INPUT2, _SET_REPORT, _SET_REPLY = 6, *range(9, 15)
_CREATE = struct.Struct("<I128s64s64sHHIIII")
_MAX_DATA = 4096
_BUS_USB = 3
_EIO = 5
_PHYS = b"usb-0000:00:14.0-1/input3"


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

    def feature(self, number: int, report_type: int) -> bytes | None:
        error, data = self._pad.get_report(None, number, report_type)
        return None if error else bytes(data[1:])


@contextmanager
def on_cable(model: Model, address: str) -> Iterator[None]:
    """Emulate a gamepad of this model on a USB cable while the block runs.

    As with usbhid, the HID device is created without the Bluetooth `address`. Only the gamepad's
    driver learns the address, by asking the device.
    """
    firmware = Switch(model) if model.driver == "nintendo" else _WiredPlayStation(model)
    firmware.connected(address)
    descriptor = firmware.descriptor()
    unplugged = threading.Event()
    fd = os.open("/dev/uhid", os.O_RDWR)
    identity = (model.name.encode(), _PHYS, b"", len(descriptor), _BUS_USB, *model.ids, 0)
    os.write(fd, _CREATE.pack(_CREATE2, *identity) + descriptor)
    serving = threading.Thread(target=_serve, args=(fd, firmware, unplugged), daemon=True)
    serving.start()
    try:
        yield
    finally:
        unplugged.set()
        serving.join()
        os.close(fd)


def _serve(fd: int, firmware: Firmware, unplugged: threading.Event) -> None:
    state = firmware.model.reports[0].at_rest()
    while not unplugged.is_set():
        if select.select([fd], [], [], 0.03)[0]:
            _answer(fd, firmware, os.read(fd, 2 * _MAX_DATA), state)
        elif firmware.streams and not firmware.is_silent:
            _send(fd, state)


def _answer(fd: int, firmware: Firmware, event: bytes, state: bytes) -> None:
    kind, request, number, report_type = struct.unpack_from("<IIBB", event)
    if kind == _OUTPUT:
        (size,) = struct.unpack_from("<H", event, 4 + _MAX_DATA)
        if reply := firmware.answer(event[4 : 4 + size], state):
            _send(fd, reply)
    elif kind == _GET_REPORT:
        data = firmware.feature(number, report_type)
        report = b"" if data is None else bytes([number, *data])
        error = _EIO if data is None else 0
        os.write(fd, struct.pack("<IIHH", _GET_REPLY, request, error, len(report)) + report)
    elif kind == _SET_REPORT:
        os.write(fd, struct.pack("<IIH", _SET_REPLY, request, 0))


def _send(fd: int, report: bytes) -> None:
    os.write(fd, struct.pack("<IH", _INPUT2, len(report)) + report)
