"""A HID report descriptor from which the kernel derives the keys and axes of a mirror.

No report is ever sent. Numbers: HID 1.11, section 6.2.2. Which usage becomes which event code:
drivers/hid/hid-input.c, hidinput_configure_usage.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from inputid import codes

_USAGE_PAGE = 0x04
_USAGE = 0x08
_USAGE_MINIMUM = 0x18
_USAGE_MAXIMUM = 0x28
_LOGICAL_MAXIMUM = 0x24
_PHYSICAL_MAXIMUM = 0x44
_REPORT_SIZE = 0x74
_REPORT_COUNT = 0x94
_INPUT = 0x80
_COLLECTION = 0xA0
_END_COLLECTION = 0xC0
_VARIABLE = 0x02
_RELATIVE = 0x04
_APPLICATION = 0x01
_CONSUMER_CONTROL = 0x0C0001
_BUTTON_1 = 0x090001
_VENDOR_DEFINED = 0xFF00  # the kernel assigns no code to the usages of this page
_X = 0x010030
_AC_PAN = 0x0C0238
_VOLUME = 0x0C00E0
_VECTOR_X = 0x010040  # the kernel does not know it, and makes REL_MISC or ABS_MISC of it

# Event code -> usage. From X to Wheel, codes and usages have the same order. The kernel derives two
# codes from each wheel, of which one has finer steps.
RELATIVE = {code: _X + code for code in range(codes.REL_X, codes.REL_WHEEL + 1)} | {
    codes.REL_MISC: _VECTOR_X,
    codes.REL_HWHEEL: _AC_PAN,
    codes.REL_HWHEEL_HI_RES: _AC_PAN,
    codes.REL_WHEEL_HI_RES: _X + codes.REL_WHEEL,
}
ABSOLUTE = {code: _X + code for code in range(codes.ABS_X, codes.ABS_WHEEL + 1)} | {
    codes.ABS_VOLUME: _VOLUME,
    codes.ABS_MISC: _VECTOR_X,
}


def report_descriptor(
    keys: int, relative: Iterable[int], absolute: Iterable[int], mark: int = 0
) -> bytes:
    """Return a HID report descriptor that declares ``keys`` keys and the given axes.

    ``relative`` and ``absolute`` are event codes from `RELATIVE` and `ABSOLUTE`. The keys get their
    codes later. Only the first key has a code from the start, which is BTN_0: without it, the
    device would have no EV_KEY. ``mark`` is a number that tells descriptors apart. It has no
    effect, because no field follows it.
    """
    return b"".join(
        (
            _item(_USAGE, _CONSUMER_CONTROL),
            _item(_COLLECTION, _APPLICATION),
            _item(_LOGICAL_MAXIMUM, 1),
            _item(_REPORT_SIZE, 1),
            _item(_REPORT_COUNT, 1),
            _item(_USAGE, _BUTTON_1),
            _item(_INPUT, _VARIABLE),
            _item(_USAGE_PAGE, _VENDOR_DEFINED),
            _item(_USAGE_MINIMUM, 1),
            _item(_USAGE_MAXIMUM, keys - 1),
            _item(_REPORT_COUNT, keys - 1),
            _item(_INPUT, _VARIABLE),
            _item(_LOGICAL_MAXIMUM, 127),
            _item(_REPORT_SIZE, 8),
            _item(_REPORT_COUNT, 1),
            *_axes(relative, RELATIVE, _VARIABLE | _RELATIVE),
            *_axes(absolute, ABSOLUTE, _VARIABLE),
            _item(_PHYSICAL_MAXIMUM, mark),
            _item(_END_COLLECTION),
        )
    )


def _axes(axes: Iterable[int], usages: dict[int, int], flags: int) -> Iterator[bytes]:
    for usage in sorted({usages[code] for code in axes}):
        yield _item(_USAGE, usage) + _item(_INPUT, flags)


def _item(tag: int, value: int | None = None) -> bytes:
    """Encode a short item, whose value has zero, two or four bytes."""
    if value is None:
        return bytes([tag])
    size, length = (2, 2) if value < 1 << 15 else (3, 4)
    return bytes([tag | size]) + value.to_bytes(length, "little")
