"""The ioctls of evdev and uinput, one function each. Errors name the ioctl that failed.

Numbers and layouts: include/uapi/linux/input.h and uinput.h, for the generic ioctl encoding (x86,
arm, riscv; not mips, powerpc or sparc). Only rumble uses python-evdev, which has no
EVIOCSMASK, no EVIOCGMTSLOTS and no batch writing, and whose UInput keeps an additional reader of
the virtual device open.
"""

from __future__ import annotations

import ctypes
import errno
import fcntl
import os
import struct
import threading
import time
from collections.abc import Callable, Iterable, Iterator

from inputid import codes

from .. import _limits as limits
from .._snapshot import AbsInfo, Snapshot

EVENT = struct.Struct("@qqHHi")  # struct input_event where long is 64 bits
EVENT_SIZE = EVENT.size
BATCH = 64  # events per read or write; evdev buffers at least as many for each reader

_WRITE = 1
_READ = 2
_ABSINFO = struct.Struct("@6i")
_ID = struct.Struct("@4H")
_SETUP = struct.Struct("@4H80sI")
_ABS_SETUP = struct.Struct("@H2x6i")
_MASK = struct.Struct("@IIQ")
_KEYMAP_ENTRY = struct.Struct("@BBHI32x")
_KEYMAP_BY_INDEX = 1


def _ioc(direction: int, family: str, number: int, size: int) -> int:
    return direction << 30 | size << 16 | ord(family) << 8 | number


def request_pair(number: int, size: int) -> tuple[int, int]:
    """Return the two uinput ioctls that begin and end the answer to a force feedback request.

    ``number`` is the command number of the first ioctl, and ``size`` the size of the argument.
    """
    return _ioc(_READ | _WRITE, "U", number, size), _ioc(_WRITE, "U", number + 1, size)


EVIOCGID = _ioc(_READ, "E", 0x02, _ID.size)
EVIOCSKEYCODE_V2 = _ioc(_WRITE, "E", 0x04, _KEYMAP_ENTRY.size)
EVIOCGRAB = _ioc(_WRITE, "E", 0x90, 4)
EVIOCSMASK = _ioc(_WRITE, "E", 0x93, _MASK.size)
EVIOCSCLOCKID = _ioc(_WRITE, "E", 0xA0, 4)
UI_DEV_CREATE = _ioc(0, "U", 1, 0)
UI_DEV_DESTROY = _ioc(0, "U", 2, 0)
UI_DEV_SETUP = _ioc(_WRITE, "U", 3, _SETUP.size)
UI_ABS_SETUP = _ioc(_WRITE, "U", 4, _ABS_SETUP.size)
UI_SET_EVBIT = _ioc(_WRITE, "U", 100, 4)
UI_SET_PHYS = _ioc(_WRITE, "U", 108, ctypes.sizeof(ctypes.c_void_p))
UI_SET_PROPBIT = _ioc(_WRITE, "U", 110, 4)
UI_SET_CODE = {
    event_type: _ioc(_WRITE, "U", number, 4)
    for event_type, number in {
        codes.EV_KEY: 101,
        codes.EV_REL: 102,
        codes.EV_ABS: 103,
        codes.EV_MSC: 104,
        codes.EV_LED: 105,
        codes.EV_SND: 106,
        codes.EV_FF: 107,
        codes.EV_SW: 109,
    }.items()
}
_GNAME = 6
_GPHYS = 7
_GUNIQ = 8
_GPROP = 9
_GMTSLOTS = 10
_GKEY = 0x18
_GSW = 0x1B
_GBIT = 0x20
_GABS = 0x40
_SABS = 0xC0


def require_64_bits() -> None:
    """Raise OSError in a 32-bit process, for which the kernel has another struct input_event."""
    if ctypes.sizeof(ctypes.c_long) != 8:
        raise OSError("this is a 32-bit system, on which events would be garbled; use 64 bits")


def encode(events: Iterable[tuple[int, int, int]]) -> bytes:
    """Pack (type, code, value) triples as input_event bytes; the kernel sets the time."""
    return b"".join(EVENT.pack(0, 0, *event) for event in events)


def decode(data: bytes) -> list[tuple[int, int, int]]:
    """Unpack input_event bytes into (type, code, value) triples."""
    return [event[2:] for event in EVENT.iter_unpack(data)]


def ioctl(fd: int, request: int, argument: int | bytes | bytearray, what: str) -> int:
    """Call ioctl(2). ``what`` names the request in the message of an OSError."""
    try:
        # For an argument of type bytes the result is bytes, which no caller needs.
        result = fcntl.ioctl(fd, request, argument)
    except OSError as error:
        raise OSError(error.errno, f"{what}: {os.strerror(error.errno or 0)}") from None
    return result if isinstance(result, int) else 0


def _get(fd: int, number: int, size: int, what: str) -> bytes:
    """Call a reading ioctl of evdev. Return the bytes from the kernel, at most ``size``."""
    buffer = bytearray(size)
    count = ioctl(fd, _ioc(_READ, "E", number, size), buffer, what)
    return bytes(buffer[:count])


def _text(fd: int, number: int, what: str) -> str:
    """Read a string that may be unset (ENOENT). Invalid UTF-8 becomes surrogate escapes."""
    try:
        raw = _get(fd, number, 512, what)
    except FileNotFoundError:
        return ""
    return raw.split(b"\0", 1)[0].decode("utf-8", "surrogateescape")


def name(fd: int) -> str:
    """Return the name of the device (EVIOCGNAME)."""
    return _text(fd, _GNAME, "EVIOCGNAME")


def phys(fd: int) -> str:
    """Return the phys of the device (EVIOCGPHYS), or an empty text if it has none."""
    return _text(fd, _GPHYS, "EVIOCGPHYS")


def uniq(fd: int) -> str:
    """Return the uniq of the device (EVIOCGUNIQ). It is empty for every uinput device."""
    return _text(fd, _GUNIQ, "EVIOCGUNIQ")


def bits(fd: int, number: int, count: int, what: str) -> tuple[int, ...]:
    """Read one bitmap and return the numbers of its set bits."""
    value = int.from_bytes(_get(fd, number, (count + 63) // 64 * 8, what), "little")
    return tuple(set_bits(value & (1 << count) - 1))


def set_bits(value: int) -> Iterator[int]:
    """Yield the numbers of the set bits in ascending order."""
    while value:
        lowest = value & -value
        yield lowest.bit_length() - 1
        value ^= lowest


def absinfo(fd: int, code: int) -> AbsInfo:
    """Return the value, range and filters of an axis (EVIOCGABS)."""
    buffer = bytearray(_ABSINFO.size)
    ioctl(fd, _ioc(_READ, "E", _GABS + code, _ABSINFO.size), buffer, f"EVIOCGABS({code:#x})")
    return AbsInfo(*_ABSINFO.unpack(buffer))


def set_absinfo(fd: int, code: int, info: AbsInfo) -> None:
    """Set the value, range and filters of an axis for every reader of the node (EVIOCSABS)."""
    request = _ioc(_WRITE, "E", _SABS + code, _ABSINFO.size)
    ioctl(fd, request, _ABSINFO.pack(*info), f"EVIOCSABS({code:#x})")


def set_keycode(fd: int, index: int, code: int) -> None:
    """Assign a code to the key with this number (EVIOCSKEYCODE_V2)."""
    entry = _KEYMAP_ENTRY.pack(_KEYMAP_BY_INDEX, 0, index, code)
    ioctl(fd, EVIOCSKEYCODE_V2, entry, f"EVIOCSKEYCODE_V2({index}, {code:#x})")


def keys(fd: int) -> frozenset[int]:
    """Return the pressed keys (EVIOCGKEY), and discard the queued key events of this reader."""
    return frozenset(bits(fd, _GKEY, limits.CODE_COUNTS[codes.EV_KEY], "EVIOCGKEY"))


def switches(fd: int) -> frozenset[int]:
    """Return the active switches (EVIOCGSW), and discard this reader's queued switch events."""
    return frozenset(bits(fd, _GSW, limits.CODE_COUNTS[codes.EV_SW], "EVIOCGSW"))


def slots(fd: int, code: int, count: int) -> tuple[int, ...]:
    """Return one ABS_MT_* value per slot (EVIOCGMTSLOTS). A device without slots has none."""
    layout = struct.Struct(f"@I{count}i")
    buffer = bytearray(layout.pack(code, *([0] * count)))
    try:
        ioctl(fd, _ioc(_READ, "E", _GMTSLOTS, layout.size), buffer, f"EVIOCGMTSLOTS({code:#x})")
    except OSError as error:
        if error.errno == errno.EINVAL:  # ABS_MT_SLOT without input_mt_init_slots
            return ()
        raise
    return layout.unpack(buffer)[1:]


def snapshot(fd: int) -> Snapshot:
    """Read the snapshot of an open node. Consumes no event."""
    ids = bytearray(_ID.size)
    ioctl(fd, EVIOCGID, ids, "EVIOCGID")
    bus, vendor, product, version = _ID.unpack(ids)
    types = {
        event_type: _codes_of(fd, event_type)
        for event_type in bits(fd, _GBIT, limits.EV_CNT, "EVIOCGBIT(0)")
    }
    return Snapshot(
        name=name(fd),
        bus=bus,
        vendor=vendor,
        product=product,
        version=version,
        props=bits(fd, _GPROP, limits.INPUT_PROP_CNT, "EVIOCGPROP"),
        types=types,
        absinfo={code: absinfo(fd, code) for code in types.get(codes.EV_ABS, ())},
    )


def _codes_of(fd: int, event_type: int) -> tuple[int, ...]:
    """Read the codes of one event type.

    EVIOCGBIT has no codes for EV_REP and EV_PWR (drivers/input/evdev.c, handle_eviocgbit).
    """
    count = limits.CODE_COUNTS.get(event_type, 0)
    if not count or event_type in (codes.EV_SYN, codes.EV_REP):
        return ()
    return bits(fd, _GBIT + event_type, count, f"EVIOCGBIT({event_type:#x})")


def set_mask(fd: int, types: frozenset[int] | None) -> None:
    """Receive only these event types on this descriptor, None for all (EVIOCSMASK).

    The mask of type 0 filters whole types (drivers/input/evdev.c, __evdev_is_filtered);
    its size has to be a multiple of 8 bytes.
    """
    value = (1 << 64) - 1 if types is None else sum(1 << event_type for event_type in types)
    mask = ctypes.create_string_buffer(value.to_bytes(8, "little"), 8)
    packed = _MASK.pack(codes.EV_SYN, 8, ctypes.addressof(mask))
    ioctl(fd, EVIOCSMASK, packed, "EVIOCSMASK")


def set_grab(fd: int, grabbed: bool) -> None:
    """Deliver the events of a node only to this descriptor, or to all readers again (EVIOCGRAB).

    While the node is grabbed, the kernel's own handlers do not receive the events either, such as
    the keyboard of the virtual terminals. Raises OSError with EBUSY if another process has grabbed
    it.
    """
    ioctl(fd, EVIOCGRAB, int(grabbed), "EVIOCGRAB")


def in_background(call: Callable[[], None]) -> None:
    """Run a call that closes or destroys a device in a new thread, and do not wait for it.

    The kernel waits for every processor then, several times (drivers/input/evdev.c, evdev_release;
    drivers/input/input.c, input_close_device and input_unregister_handle: synchronize_rcu). That
    takes tens of milliseconds, for which a connecting device or a new claim would wait.
    """
    try:
        threading.Thread(target=call, daemon=True).start()
    # No thread can be started. An input node that stayed open would stay grabbed.
    except RuntimeError:
        call()


def set_monotonic(fd: int) -> None:
    """Use the monotonic clock for the times of events (EVIOCSCLOCKID), because uinput expects it.

    Since about Linux 6.9, uinput keeps the time of a written event if it is at most ten seconds
    old. Older versions replace it.
    """
    ioctl(fd, EVIOCSCLOCKID, struct.pack("@i", time.CLOCK_MONOTONIC), "EVIOCSCLOCKID")


def setup(fd: int, ids: tuple[int, int, int, int], label: bytes, effects: int = 0) -> None:
    """Set ids and name of a uinput device (UI_DEV_SETUP). A name of 80 bytes needs no final NUL."""
    ioctl(fd, UI_DEV_SETUP, _SETUP.pack(*ids, label, effects), "UI_DEV_SETUP")


def setup_axis(fd: int, code: int, info: AbsInfo) -> None:
    """Declare one axis of a uinput device with its initial value (UI_ABS_SETUP)."""
    ioctl(fd, UI_ABS_SETUP, _ABS_SETUP.pack(code, *info), f"UI_ABS_SETUP({code:#x})")


def sysname(fd: int) -> str:
    """Return the sysfs name, ``inputN``, of a uinput device (UI_GET_SYSNAME)."""
    buffer = bytearray(64)
    ioctl(fd, _ioc(_READ, "U", 44, 64), buffer, "UI_GET_SYSNAME")
    return bytes(buffer).split(b"\0", 1)[0].decode()
