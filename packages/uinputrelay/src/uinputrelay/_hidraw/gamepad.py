"""Use the kernel's own hidraw device of a connected gamepad, which only the relay opens."""

from __future__ import annotations

import errno
import fcntl
import os
from contextlib import suppress
from pathlib import Path

from .._inputs.addresses import HidDevice
from .._inputs.cable import is_on_usb
from .report_filter import DUALSENSE, Model, calibrations_from_usb, output_report, with_checksum

_HIDIOCGFEATURE = 0xC0004807  # include/uapi/linux/hidraw.h, without the size in bits 16 to 29
_CALIBRATION_ON_USB = 0x02  # the number of that feature report of a DualShock 4


class Gamepad:
    """The open hidraw device of a real gamepad. Every method raises OSError."""

    def __init__(self, model: Model, hid: HidDevice) -> None:
        self.hid = hid
        self._model = model
        self._on_usb = is_on_usb(hid)
        node = next(Path(hid.sysfs_path).glob("hidraw/hidraw*"), None)
        if node is None:
            raise FileNotFoundError(errno.ENODEV, f"{hid.name} has no hidraw device")
        self.fd = os.open(f"/dev/{node.name}", os.O_RDWR | os.O_NONBLOCK | os.O_CLOEXEC)
        # If the gamepad had disconnected before the call above, this could be any other device.
        if not node.exists():
            self.close()
            raise FileNotFoundError(errno.ENODEV, f"{hid.name} has disconnected")

    def set_effects(self, effects: bytes) -> None:
        """Set the motors, the triggers and the lights."""
        os.write(self.fd, output_report(self._model, effects, on_usb=self._on_usb))

    def features(self) -> dict[int, bytes]:
        """Return the feature reports that programs may read, as far as the gamepad answers.

        Each request can take five seconds.
        """
        if self._on_usb and self._model is not DUALSENSE:
            # On USB, a DualShock 4 has other reports than on Bluetooth.
            calibration = self._feature(_CALIBRATION_ON_USB)
            return calibrations_from_usb(calibration) if calibration else {}
        copies: dict[int, bytes] = {}
        for number in self._model.features:
            if report := self._feature(number):
                copies[number] = with_checksum(report) if self._on_usb else report
        return copies

    def _feature(self, number: int) -> bytes:
        """Return a feature report, or b"" unless the gamepad sends it completely."""
        report = bytearray([number]).ljust(len(self._model.features[number]), b"\0")
        with suppress(OSError):
            size = fcntl.ioctl(self.fd, _HIDIOCGFEATURE | len(report) << 16, report)
            if size == len(report) and report[0] == number:
                return bytes(report)
        return b""

    def close(self) -> None:
        """Close the device."""
        os.close(self.fd)
