"""Register kernel input devices with any capabilities that uinput accepts.

This module calls the ioctls of linux/uinput.h itself, because a library could change or refuse
unusual capabilities.
"""

from __future__ import annotations

import fcntl
import os
import struct
from pathlib import Path

from inputid import Capabilities
from inputid._bitmap import TYPES, codes_of
from inputid.codes import (
    ABS_MT_SLOT,
    ABS_MT_TRACKING_ID,
    ABS_X,
    ABS_Y,
    EV_ABS,
    EV_FF,
    EV_FF_STATUS,
    EV_SYN,
)

_BASE = ord("U") << 8
UI_DEV_CREATE = _BASE | 1
UI_DEV_DESTROY = _BASE | 2
UI_DEV_SETUP = 1 << 30 | 92 << 16 | _BASE | 3
UI_ABS_SETUP = 1 << 30 | 28 << 16 | _BASE | 4
UI_GET_SYSNAME = 2 << 30 | 64 << 16 | _BASE | 44
_SET = 1 << 30 | 4 << 16 | _BASE
UI_SET_EVBIT = _SET | 100
UI_SET_PROPBIT = _SET | 110
SET_BIT = {
    "key": _SET | 101,
    "rel": _SET | 102,
    "abs": _SET | 103,
    "msc": _SET | 104,
    "led": _SET | 105,
    "snd": _SET | 106,
    "sw": _SET | 109,
}

# The number of codes in linux/input-event-codes.h; uinput refuses others with EINVAL.
COUNT = {"ev": 0x20, "key": 0x300, "rel": 0x10, "abs": 0x40, "msc": 8, "sw": 0x11, "led": 0x10}
COUNT |= {"snd": 8, "props": 0x20}


def representable(wanted: Capabilities) -> Capabilities:
    """Return the capabilities that a device with the wanted ones has after its registration.

    The kernel adds EV_SYN, removes KEY_RESERVED and clears the bitmaps of event types that the
    device lacks (drivers/input/input.c, input_register_device). uinput refuses unknown codes. EV_FF
    is removed because it needs a process that handles effects, and no rule reads it.
    """
    kept = {name: getattr(wanted, name) & (1 << count) - 1 for name, count in COUNT.items()}
    kept["ev"] = (kept["ev"] | 1 << EV_SYN) & ~(1 << EV_FF | 1 << EV_FF_STATUS)
    kept["key"] &= ~1
    for name in SET_BIT:
        if not kept["ev"] >> TYPES[name] & 1:
            kept[name] = 0
    if kept["abs"] >> ABS_MT_SLOT & 1:  # the kernel adds the tracking ID (input_mt_init_slots)
        kept["abs"] |= 1 << ABS_MT_TRACKING_ID
    has_axes = bool(kept["ev"] >> EV_ABS & 1)
    return wanted.replace(
        **kept,
        ff=0,
        x=_axis(wanted.x, kept["abs"], ABS_X) if has_axes else None,
        y=_axis(wanted.y, kept["abs"], ABS_Y) if has_axes else None,
    )


def _axis(axis: tuple[int, int, int] | None, bits: int, code: int) -> tuple[int, int, int]:
    """Return the range of an axis as the kernel reports it: zeros if the device lacks the axis."""
    return axis if axis is not None and bits >> code & 1 else (0, 0, 0)


class Device:
    """A registered device; ``sysfs`` is its eventN directory, ``node`` its device node."""

    def __init__(self, wanted: Capabilities) -> None:
        """Register a device with these capabilities, which ``representable`` must have returned."""
        self._fd = os.open("/dev/uinput", os.O_RDWR | os.O_NONBLOCK | os.O_CLOEXEC)
        try:
            self._set_up(wanted)
            fcntl.ioctl(self._fd, UI_DEV_CREATE)
            name = fcntl.ioctl(self._fd, UI_GET_SYSNAME, bytes(64))
        except OSError:
            os.close(self._fd)
            raise
        parent = Path("/sys/devices/virtual/input") / name.partition(b"\0")[0].decode()
        self.sysfs = next(iter(parent.glob("event*")))
        self.node = Path("/dev/input") / self.sysfs.name

    def _set_up(self, wanted: Capabilities) -> None:
        for event_type in codes_of(wanted.ev):
            fcntl.ioctl(self._fd, UI_SET_EVBIT, event_type)
        for name, request in SET_BIT.items():
            for code in codes_of(getattr(wanted, name)):
                fcntl.ioctl(self._fd, request, code)
        for code in codes_of(wanted.props):
            fcntl.ioctl(self._fd, UI_SET_PROPBIT, code)
        for code in codes_of(wanted.abs):
            self._set_up_axis(code, {ABS_X: wanted.x, ABS_Y: wanted.y}.get(code) or (0, 0, 0))
        ids = (wanted.bustype, wanted.vendor, wanted.product, wanted.version)
        fcntl.ioctl(self._fd, UI_DEV_SETUP, struct.pack("4H80sI", *ids, b"vector", 0))

    def _set_up_axis(self, code: int, axis: tuple[int, int, int]) -> None:
        low, high, resolution = axis
        if code == ABS_MT_SLOT:
            high = 9  # the number of slots that uinput allocates, less one
        packed = struct.pack("H2x6i", code, 0, low, high, 0, 0, resolution)
        fcntl.ioctl(self._fd, UI_ABS_SETUP, packed)

    def fileno(self) -> int:
        """Return the file descriptor to which a test writes events."""
        return self._fd

    def close(self) -> None:
        """Unregister the device."""
        os.close(self._fd)
