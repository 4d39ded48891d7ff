"""Read and write capability bitmaps in the text form of sysfs and /proc.

The kernel prints a bitmap as hexadecimal words separated by spaces, most significant word first. A
word is as wide as the ``unsigned long`` of the process that reads the file (drivers/input/input.c,
``input_bits_to_string``). udev accepts more than the kernel prints; this module accepts the same.
"""

from __future__ import annotations

from . import codes

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterable, Mapping

# The number of bits in each bitmap: the size of udev's array, rounded up to whole 64-bit words.
# udev ignores words beyond its array (systemd, src/udev/udev-builtin-input_id.c, get_cap_mask).
WIDTHS = {
    "ev": 64,
    "key": 768,
    "rel": 64,
    "abs": 64,
    "msc": 64,
    "sw": 64,
    "led": 64,
    "snd": 64,
    "ff": 128,
    "props": 64,
}
NAMES = tuple(WIDTHS)

# The event type whose codes each bitmap holds. "ev" holds the event types themselves; the kernel
# returns it when a program requests the codes of type 0 (EVIOCGBIT).
TYPES = {
    "ev": codes.EV_SYN,
    "key": codes.EV_KEY,
    "rel": codes.EV_REL,
    "abs": codes.EV_ABS,
    "msc": codes.EV_MSC,
    "sw": codes.EV_SW,
    "led": codes.EV_LED,
    "snd": codes.EV_SND,
    "ff": codes.EV_FF,
}

_HEX = frozenset("0123456789abcdefABCDEF")
_WHITESPACE = " \t\n\r\v\f"


def attribute_text(text: str) -> str:
    """Cut a sysfs attribute at the first NUL and remove its trailing line ends, as udev does."""
    return text.partition("\0")[0].rstrip("\r\n")


def parse_hex(text: str, limit: int) -> int | None:
    """Return the number in ``text``, or None if systemd's base-16 parser rejects it.

    The parser rejects an empty text, characters after the digits, negative numbers and numbers
    above ``limit``. It accepts leading whitespace, ``+``, ``0x`` and minus zero
    (systemd, src/basic/parse-util.c, on top of strtoul).
    """
    rest = text.lstrip(_WHITESPACE)
    negative = rest[:1] == "-"
    digits = rest[1:] if rest[:1] in ("+", "-") and rest else rest
    if digits[:2] in ("0x", "0X"):
        digits = digits[2:]
    if not digits or not _HEX.issuperset(digits):
        return None
    value = int(digits, 16)
    return None if value > limit or (negative and value) else value


def parse_words(text: str, width: int, word_bits: int = 64) -> int:
    """Read the bitmap in a sysfs attribute as udev reads it. Accepts any text.

    An invalid word counts as zero but keeps its position. Words beyond ``width`` bits are ignored.
    ``word_bits`` is 32 for text that a 32-bit kernel printed, or that a 32-bit process read.

    A word after whitespace other than a space or line feed is invalid, as in systemd 262; systemd
    252 and 257 accept it. No kernel prints such text.
    """
    value = 0
    limit = (1 << word_bits) - 1
    words = attribute_text(text).split(" ")
    for position, word in zip(range(0, width, word_bits), reversed(words), strict=False):
        if word.lstrip("\n")[:1] not in _WHITESPACE:
            value |= (parse_hex(word, limit) or 0) << position
    return value


def format_words(value: int, word_bits: int = 64) -> str:
    """Format a bitmap as the kernel does: no leading zero words, and ``0`` for an empty bitmap."""
    mask = (1 << word_bits) - 1
    words = [f"{value & mask:x}"]
    while value := value >> word_bits:
        words.append(f"{value & mask:x}")
    return " ".join(reversed(words))


def from_codes(numbers: Iterable[int]) -> int:
    """Return the bitmap in which the bits with these numbers are set."""
    value = 0
    for code in numbers:
        value |= 1 << code
    return value


def codes_of(value: int) -> tuple[int, ...]:
    """Return the codes whose bits are set, in ascending order."""
    return tuple(code for code in range(value.bit_length()) if value >> code & 1)


def guess_word_bits(devices: Iterable[Mapping[str, str]]) -> int:
    """Derive the word size of a machine, 32 or 64, from the bitmaps of its devices.

    ``devices`` holds the attribute texts of each device by name. A word of more than eight digits
    has 64 bits. A bitmap with more words than 64-bit words would need has words of 32 bits. If the
    bitmaps fit both sizes, the result is 64.
    """
    attributes = [(name, text.split()) for texts in devices for name, text in texts.items()]
    bitmaps = [(name, words) for name, words in attributes if name in WIDTHS]
    if any(len(word) > 8 for _, words in bitmaps for word in words):
        return 64
    return 32 if any(len(words) * 64 > WIDTHS[name] for name, words in bitmaps) else 64
