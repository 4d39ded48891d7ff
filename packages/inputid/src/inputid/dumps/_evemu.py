"""Parse the output of evemu-describe, which writes a bitmap in several lines of eight bytes."""

from __future__ import annotations

import re

from .. import _bitmap as bitmap
from .. import codes
from .._device import Device
from ._described import Described
from ._pasted import DumpError, Line

FIRST = re.compile(r"# EVEMU|I:( [0-9a-f]{4}){4}|[BAP]: [0-9a-f]{2} ")
_ENTRY = re.compile(r"([NIPBALSE]): (.*)")
_PROPERTIES = -1
# Current releases of evemu write this for every device instead of its event types (evemu.c,
# write_mask).
_NO_TYPES = 0x0B


def read(lines: list[Line]) -> list[Device]:
    """Return the devices in the output of evemu-describe. Raises DumpError."""
    starts = [index for index, line in enumerate(lines) if line.text.startswith("N: ")]
    if not starts:
        raise DumpError("an evemu description without a name (N:)")
    ends = [*starts[1:], len(lines)]
    return [_device(lines[start:end]) for start, end in zip(starts, ends, strict=True)]


def _device(lines: list[Line]) -> Device:
    described = Described(lines[0], lines[0].text[3:].strip())
    masks: dict[int, list[int]] = {}
    other = None
    for line in lines[1:]:
        match = _ENTRY.fullmatch(line.text)
        if match and match[1] in "IPBA":
            if other:
                raise other.error("unknown text inside of a device")
            _add(described, masks, match[1], match[2].partition("#")[0].split(), line)
        elif not match and not line.text.startswith("#"):
            other = other or line
    bits = {kind: int.from_bytes(mask, "little") for kind, mask in masks.items()}
    described.props = list(bitmap.codes_of(bits.pop(_PROPERTIES, 0)))
    listed = bits.pop(codes.EV_SYN, _NO_TYPES)
    types = bitmap.codes_of(listed)
    needed = {codes.EV_KEY, codes.EV_REL, codes.EV_ABS}.intersection(types)
    described.is_complete = needed <= bits.keys()
    if listed == _NO_TYPES:
        types = (codes.EV_SYN, *(kind for kind, value in bits.items() if value))
    described.codes = {kind: list(bitmap.codes_of(bits.get(kind, 0))) for kind in types}
    return described.device()


def _add(
    described: Described, masks: dict[int, list[int]], tag: str, words: list[str], line: Line
) -> None:
    # Version 1.0 of the format has no resolution.
    if len(words) not in {"I": (4,), "A": (5, 6)}.get(tag, range(1, 98)):
        raise line.error("a wrong number of values")
    if tag == "A":
        low, high, _, _, resolution, *_ = (*map(line.integer, words[1:]), 0)
        described.axes[line.integer(words[0], 16)] = (low, high, resolution)
        return
    numbers = [line.integer(word, 16) for word in words]
    if tag == "I":
        described.ids = numbers
        return
    mask = masks.setdefault(_PROPERTIES if tag == "P" else numbers.pop(0), [])
    if len(mask) % 8 or len(mask) >= 128 or max(numbers, default=0) > 0xFF:
        raise line.error("not the next bytes of a bitmap")
    mask += numbers
