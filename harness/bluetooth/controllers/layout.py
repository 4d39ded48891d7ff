"""Describe the layout of HID reports as data, and derive descriptors and reports from it.

The items of a descriptor follow the HID specification 1.11, section 6.2.2. The usages follow the
HID Usage Tables 1.5.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass

DESKTOP = 0x01
SIMULATION = 0x02
KEYBOARD = 0x07
BUTTON = 0x09
CONSUMER = 0x0C
VENDOR = 0xFF00

_INPUT = 0x80
_OUTPUT = 0x90
_FEATURE = 0xB0
_COLLECTION = 0xA0
_END = b"\xc0"
_PAGE = 0x04
_LOW = 0x14
_HIGH = 0x24
_SIZE = 0x74
_ID = 0x84
_COUNT = 0x94
_USAGE = 0x08
_FIRST_USAGE = 0x18
_LAST_USAGE = 0x28
_ARRAY = 0x00
_CONSTANT = 0x01
_VARIABLE = 0x02
_HAS_NULL = 0x40
_APPLICATION = 0x01
_HAT_SWITCH = 0x39


@dataclass(frozen=True)
class Field:
    """A group of bits in a HID report, such as an axis or a set of buttons."""

    bits: int
    # The value while nothing is touched.
    rest: int = 0
    # The other values that a test tries.
    values: tuple[int, ...] = ()
    # The items that describe this field in the report descriptor.
    items: bytes = b""


@dataclass(frozen=True)
class Report:
    """The layout of one HID input report."""

    # The report ID.
    number: int
    fields: tuple[Field, ...]
    # The usage page and the usage of the report's collection.
    application: tuple[int, int] = (VENDOR, 0x01)

    def at_rest(self) -> bytes:
        """Return the bytes that are sent while nothing is touched, beginning with the report ID."""
        return self.having(0, self.fields[0].rest)

    def having(self, index: int, value: int) -> bytes:
        """Return the report in which field `index` is set to `value` and all others are at rest.

        The first byte is the report ID.
        """
        packed = offset = 0
        for position, field in enumerate(self.fields):
            packed |= (value if position == index else field.rest) << offset
            offset += field.bits
        return bytes([self.number]) + packed.to_bytes(offset // 8, "little")

    def each_control(self) -> Iterator[bytes]:
        """Yield one report for each button, each direction of a hat, and each end of an axis."""
        for index, field in enumerate(self.fields):
            yield from (self.having(index, value) for value in field.values)


def buttons(page: int, usages: Iterable[int]) -> Field:
    """Return a field of buttons, with one bit for each usage."""
    usages = tuple(usages)
    items = _variables(page, usages, 1, 0, 1) + _item(_INPUT, _VARIABLE)
    return Field(len(usages), 0, tuple(1 << bit for bit in range(len(usages))), items)


def axis(page: int, usage: int, bits: int, rest: int = 0, low: int = 0) -> Field:
    """Return a field for an axis that ranges from `low` to the largest number that fits `bits`."""
    high = (1 << bits) - 1
    items = _variables(page, (usage,), bits, low, high) + _item(_INPUT, _VARIABLE)
    return Field(bits, rest, tuple(end for end in (low, high) if end != rest), items)


def hat(north: int) -> Field:
    """Return a field of four bits for a d-pad (a hat switch).

    Its eight directions are numbered from `north`, which is 0 or 1. At rest, its value is outside
    that range.
    """
    items = _variables(DESKTOP, (_HAT_SWITCH,), 4, north, north + 7)
    directions = tuple(range(north, north + 8))
    return Field(4, 0 if north else 8, directions, items + _item(_INPUT, _VARIABLE | _HAS_NULL))


def keys(page: int, usages: Iterable[int], bits: int, slots: int = 1) -> Field:
    """Return an array field that lists up to `slots` pressed keys.

    The descriptor declares every usage from 0 up to the largest of `usages`.
    """
    usages = tuple(usages)
    parts = (
        *((_PAGE, page), (_FIRST_USAGE, 0), (_LAST_USAGE, max(usages))),
        *((_LOW, 0), (_HIGH, max(usages)), (_SIZE, bits), (_COUNT, slots), (_INPUT, _ARRAY)),
    )
    return Field(bits * slots, 0, usages, _items(*parts))


def padding(bits: int, value: int = 0) -> Field:
    """Return a field of constant bits."""
    return Field(bits, value, (), _items((_SIZE, bits), (_COUNT, 1), (_INPUT, _CONSTANT)))


def output(number: int, size: int) -> Field:
    """Return a pseudo-field that declares an output report of `size` bytes.

    The output report is in the same collection as the input report, and has to be its last field.
    """
    common = ((_PAGE, VENDOR), (_USAGE, 1), (_LOW, 0), (_HIGH, 0xFF), (_SIZE, 8))
    return Field(0, items=_items((_ID, number), *common, (_COUNT, size), (_OUTPUT, _VARIABLE)))


def feature(number: int, size: int) -> Field:
    """Return a pseudo-field that declares a vendor's feature report, with a usage for each byte.

    Like `output`, it has to be the last field of an input report.
    """
    values = _variables(VENDOR, range(1, size + 1), 8, 0, 0xFF)
    return Field(0, items=_item(_ID, number) + values + _item(_FEATURE, _VARIABLE))


def flags(bits: int, used: Iterable[int]) -> Field:
    """Return a field of buttons that only the vendor's driver knows, without descriptor items.

    `used` lists the positions of the bits that are buttons.
    """
    return Field(bits, 0, tuple(1 << bit for bit in used))


def descriptor(reports: Sequence[Report]) -> bytes:
    """Return the report descriptor, with a collection for each report."""
    return b"".join(
        _collection(
            report.application, _item(_ID, report.number), *(field.items for field in report.fields)
        )
        for report in reports
    )


def vendor_descriptor(inputs: dict[int, int], outputs: dict[int, int]) -> bytes:
    """Return a gamepad's report descriptor that declares only the size of each report.

    `inputs` and `outputs` map each report ID to a number of bytes.
    """
    reports = [
        _items((_ID, number), (_USAGE, 1), (_COUNT, size), (kind, _VARIABLE))
        for kind, sizes in ((_INPUT, inputs), (_OUTPUT, outputs))
        for number, size in sizes.items()
    ]
    common = _items((_PAGE, VENDOR), (_LOW, 0), (_HIGH, 0xFF), (_SIZE, 8))
    return _collection((DESKTOP, 0x05), common, *reports)


def _collection(application: tuple[int, int], *content: bytes) -> bytes:
    page, usage = application
    start = _items((_PAGE, page), (_USAGE, usage), (_COLLECTION, _APPLICATION))
    return start + b"".join(content) + _END


def _variables(page: int, usages: Sequence[int], bits: int, low: int, high: int) -> bytes:
    named = ((_USAGE, usage) for usage in usages)
    return _items(
        (_PAGE, page), *named, (_LOW, low), (_HIGH, high), (_SIZE, bits), (_COUNT, len(usages))
    )


def _items(*parts: tuple[int, int]) -> bytes:
    return b"".join(_item(tag, value) for tag, value in parts)


def _item(tag: int, value: int) -> bytes:
    """Encode a short item of a report descriptor. Logical minimum and maximum are signed."""
    bits = value.bit_length() + (tag in (_LOW, _HIGH))
    code, size = next(encoding for encoding in ((1, 1), (2, 2), (3, 4)) if bits <= 8 * encoding[1])
    return bytes([tag | code]) + value.to_bytes(size, "little")
