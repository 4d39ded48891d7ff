"""Create the HID device behind a filtered hidraw device, with a number that real devices lack.

A container keeps the access to its device number even after all relay processes have died. If a
real device got that number, the container could talk to it without the filter. The kernel assigns
the lowest free number, so the relay briefly occupies all numbers below FIRST_NUMBER. A real device
then reaches the container's number only on a host with more than 32 HID devices.
"""

from __future__ import annotations

import errno
import os
import secrets
import struct
import time
from contextlib import suppress
from pathlib import Path

from .._model import HidrawState
from .._snapshot import Snapshot
from .report_filter import MODELS, SONY

FIRST_NUMBER = 32
NUMBERS = range(FIRST_NUMBER, 64)  # the end is HIDRAW_MAX_DEVICES of include/uapi/linux/hidraw.h
_ATTEMPTS = 8  # another one is needed if a device disappears meanwhile
_TIMEOUT = 10.0  # s, until the kernel has created a device; it takes milliseconds
_NO_DEVICE = (
    "the kernel has created no hidraw device. Either all 64 are in use, or the kernel module is"
    ' missing; load it with "modprobe hid-generic"'
)
_UHID = "/dev/uhid"
_DEVICES = Path("/sys/devices/virtual/misc/uhid")
_HIDRAW = Path("/sys/class/hidraw")
# include/uapi/linux/uhid.h: struct uhid_create2_req, which follows the type of the event.
_DESTROY = 1
_CREATE2 = 11
_EVENT = struct.Struct("<I128s64s64sHHIIII")
_BUS_BLUETOOTH = 0x05
_BUS_VIRTUAL = 0x06
# The design depends on this. SDL accepts only a device on Bluetooth or USB, but hid-playstation
# would take a Sony device there, and refuse it as a duplicate. The kernel compares all 32 bits of
# the vendor id, so with bit 16 set the device goes to hid-generic. hidapi reads the id with "%hx"
# (linux/hid.c, parse_uevent_info), which keeps 16 bits, so SDL sees Sony.
# tests/contract/pods/test_whole_controller.py checks that with SDL 2 and 3.
_WIDE_SONY = 0x10000 | SONY
# A gamepad with one input and one output report of 77 bytes. It has only vendor-defined fields, so
# the kernel creates no input device for it. The report id goes between the two parts.
_BEFORE_ID = bytes.fromhex("05 01 09 05 a1 01 06 00 ff 85")
_AFTER_ID = bytes.fromhex("15 00 26 ff 00 75 08 95 4d 09 02 81 02 09 03 91 02 c0")


def create(prefix: str, address: str, snapshot: Snapshot) -> tuple[int, HidrawState]:
    """Create the device for a gamepad. Return its uhid descriptor and its state. Raises OSError.

    A real device that appears meanwhile can get any free number. So the caller must make sure that
    no container has a number that is free.
    """
    if not _HIDRAW.is_dir():
        raise FileNotFoundError(errno.ENOENT, "the kernel is built without CONFIG_HIDRAW")
    name = snapshot.name.encode("utf-8", "surrogateescape")[:127]
    report_id = MODELS[snapshot.product].input_header[0]
    ids = (_BUS_BLUETOOTH, _WIDE_SONY, snapshot.product, snapshot.version & 0x7FFF)
    temporary: list[int] = []
    try:
        for _ in range(_ATTEMPTS):
            _occupy_low_numbers(prefix, temporary)
            # The random part identifies this device in sysfs.
            phys = f"{prefix}/{address}/hidraw-{secrets.token_hex(4)}"
            temporary.append(_create(name, phys, address.lower(), ids, report_id))
            state = _wait_for_node(phys)
            if state.minor in NUMBERS:
                return temporary.pop(), state
    finally:
        for fd in temporary:
            os.close(fd)
    raise OSError(errno.EBUSY, "other HID devices keep disappearing")


def destroy(fd: int) -> None:
    """Destroy the device, even if another process has its descriptor. The descriptor stays open."""
    with suppress(OSError):  # it is destroyed already
        os.write(fd, struct.pack("<I", _DESTROY))


def _occupy_low_numbers(prefix: str, temporary: list[int]) -> None:
    """Create a placeholder for each free low number, and wait until all have their numbers.

    The kernel starts uhid devices in parallel (drivers/hid/uhid.c, uhid_dev_create2), and sends
    UHID_START before it assigns the number. So only sysfs shows that a placeholder is complete.
    """
    free = [number for number in range(FIRST_NUMBER) if not (_HIDRAW / f"hidraw{number}").exists()]
    expected = _count_placeholders() + len(free)
    for _ in free:
        ids = (_BUS_VIRTUAL, 0, 0, 0)
        temporary.append(_create(b"placeholder", f"{prefix}/placeholder", "", ids, 1))
    end = time.monotonic() + _TIMEOUT
    while _count_placeholders() < expected:
        if time.monotonic() > end:
            raise FileNotFoundError(errno.ENOENT, _NO_DEVICE)
        time.sleep(0.005)


def _count_placeholders() -> int:
    # The folder exists before the link in /sys/class, and the file "dev" comes after both
    # (drivers/base/core.c, device_add).
    return len(list(_DEVICES.glob(f"{_BUS_VIRTUAL:04X}:0000:0000.*/hidraw/hidraw*/dev")))


def _create(name: bytes, phys: str, uniq: str, ids: tuple[int, ...], report_id: int) -> int:
    descriptor = _BEFORE_ID + bytes([report_id]) + _AFTER_ID
    event = _EVENT.pack(_CREATE2, name, phys.encode(), uniq.encode(), len(descriptor), *ids, 0)
    fd = os.open(_UHID, os.O_RDWR | os.O_NONBLOCK | os.O_CLOEXEC)
    try:
        os.write(fd, event + descriptor)
    except OSError:
        os.close(fd)
        raise
    return fd


def _wait_for_node(phys: str) -> HidrawState:
    end = time.monotonic() + _TIMEOUT
    while time.monotonic() < end:
        for number in _DEVICES.glob(f"{_BUS_BLUETOOTH:04X}:{_WIDE_SONY:X}:*/hidraw/*/dev"):
            hid = number.parents[2]
            with suppress(OSError):  # it was destroyed meanwhile
                if f"HID_PHYS={phys[:63]}\n" in (hid / "uevent").read_text(errors="replace"):
                    major, minor = map(int, number.read_text().split(":"))
                    return HidrawState(f"/dev/{number.parent.name}", major, minor, hid.name)
        time.sleep(0.001)
    raise FileNotFoundError(errno.ENOENT, _NO_DEVICE)
