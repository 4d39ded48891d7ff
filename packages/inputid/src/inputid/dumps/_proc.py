"""Parse /proc/bus/input/devices (Linux, drivers/input/input.c, input_devices_seq_show)."""

from __future__ import annotations

import re
from collections.abc import Iterator
from itertools import islice

from .. import _bitmap as bitmap
from .. import codes
from .._capabilities import Capabilities
from .._device import Device
from ._pasted import DumpError, Line

FIRST = re.compile(r"I: +Bus=|N: +Name=|B: +[A-Z]+=|H: +Handlers=")
_HEX = "[0-9a-fA-F]"
_WORDS = re.compile(rf"{_HEX}{{1,16}}(\s+{_HEX}{{1,16}}){{0,23}}")
_IDS = re.compile(r"(\w{4}) +Vendor=(\w{4}) +Product=(\w{4}) +Version=(\w{4})")
_ENTRY = re.compile(r"[INPSUHB]: +(\w+)=(.*)")
_BITMAPS = ("PROP", "EV", "KEY", "REL", "ABS", "MSC", "LED", "SND", "FF", "SW")
_ORDER = ("Bus", "Name", "Phys", "Sysfs", "Uniq", "Handlers", *_BITMAPS)
_GUESS = "the word size {0} is a guess; if the machine has {1} bits, use --word-bits {1}"
# A single line can describe a device, which takes a kilobyte in Python.
_MAX_DEVICES = 10_000
# The value and the line of each entry of a device, in the order of the text.
Block = dict[str, tuple[str, Line]]


def read(lines: list[Line], word_bits: int | None) -> list[Device]:
    """Read all devices with one word size, because one kernel printed the whole text."""
    blocks = list(islice(_blocks(lines), _MAX_DEVICES + 1))
    if len(blocks) > _MAX_DEVICES:
        raise DumpError(f"has more than {_MAX_DEVICES:,} devices")
    guess = ""
    if word_bits is None:
        word_bits, guess = _word_bits([_bitmaps(block) for block in blocks])
    return [_device(block, word_bits, guess) for block in blocks]


def _blocks(lines: list[Line]) -> Iterator[Block]:
    """Yield the entries of each device as one block.

    A new device begins where the order of the entries starts again, because a pasted text may lack
    the empty lines between devices, or the first line.
    """
    block: Block = {}
    other = None
    for line in lines:
        match = _ENTRY.fullmatch(line.text)
        if match is None or match[1] not in _ORDER:
            is_wrapped = next(reversed(block), "") in _BITMAPS and _WORDS.fullmatch(line.text)
            if (is_wrapped and not other) or line.text.startswith("B: "):
                raise line.error("a wrapped or unknown bitmap")
            other = other or line
            continue
        is_earlier = block and _ORDER.index(match[1]) < _ORDER.index(next(reversed(block)))
        if match[1] in block or (is_earlier and match[1] not in _BITMAPS):
            yield block
            block = {}
        if block and other:
            raise other.error("unknown text inside of a device")
        block[match[1]] = (match[2], line)
        other = None
    if block:
        yield block


def _bitmaps(block: Block) -> dict[str, str]:
    """Return the texts of the bitmaps by the names that ``Capabilities`` uses."""
    texts = {}
    for name in filter(block.__contains__, _BITMAPS):
        text, line = block[name]
        if not _WORDS.fullmatch(text):
            raise line.error("not a bitmap")
        texts["props" if name == "PROP" else name.lower()] = " ".join(text.split())
    return texts


def _word_bits(devices: list[dict[str, str]]) -> tuple[int, str]:
    """Return the word size, and a remark if the bitmaps fit both sizes with different results."""
    bitmaps = [text.split() for texts in devices for text in texts.values()]
    if bitmap.guess_word_bits(devices) == 32:
        return 32, ""
    if (
        any(len(word) > 8 for words in bitmaps for word in words)
        or max(map(len, bitmaps), default=0) < 2
    ):
        return 64, ""

    names = (name for name in vars(codes) if name.startswith(("KEY_", "BTN_")))
    known = bitmap.from_codes(getattr(codes, name) for name in names)

    def unknown_keys(size: int) -> int:
        keys = (bitmap.parse_words(texts.get("key", ""), 768, size) for texts in devices)
        return sum((bits & ~known).bit_count() for bits in keys)

    likely, other = sorted((64, 32), key=unknown_keys)
    return likely, _GUESS.format(likely, other)


def _device(block: Block, word_bits: int, guess: str) -> Device:
    texts = _bitmaps(block)
    values = {name: value for name, (value, _) in block.items()}
    types = bitmap.parse_words(texts.get("ev", ""), 64)
    # The kernel prints the bitmap of each type that the device has. The rules read these.
    needed = (name for name in ("key", "rel", "abs") if types >> bitmap.TYPES[name] & 1)
    if missing := next((name for name in ("ev", *needed) if name not in texts), None):
        _, last = next(reversed(block.values()))
        raise last.error(f"B: {missing.upper()}= is missing for the device that ends")
    for name, text in texts.items():
        words = text.split()
        if len(words) * word_bits > bitmap.WIDTHS[name] or max(map(len, words)) * 4 > word_bits:
            _, line = block["PROP" if name == "props" else name.upper()]
            raise line.error(f"not a bitmap of a machine with {word_bits} bits")
    if "Bus" in block:
        if (ids := _IDS.fullmatch(values["Bus"])) is None:
            raise block["Bus"][1].error("not four IDs")
        texts.update(zip(("bustype", "vendor", "product", "version"), ids.groups(), strict=True))
    events = [name for name in values.get("Handlers", "").split() if name.startswith("event")]
    return Device(
        Capabilities.from_attributes(texts, word_bits=word_bits),
        name=values.get("Name", "").strip('"'),
        devpath=values.get("Sysfs", ""),
        node=f"/dev/input/{events[0]}" if events else "",
        guess=guess,
    )
