"""Split a pasted dump into lines, and remove what terminals, grep, mail and forums have added."""

from __future__ import annotations

import re
from typing import NamedTuple

#: A recording of libinput grows by about 1 MB in a minute of use.
MAX_BYTES = 32 * 2**20
# The size does not limit the memory enough, because even a short line takes 200 bytes in Python.
_MAX_LINES = 1_000_000
_COLOUR = re.compile(r"\x1b\[[0-9;]*[mK]")
# Quotes of mail; the file and the line number from grep -H and -n; the number from cat -n.
_PREFIX = re.compile(r"(?: {0,8}>)*(?:\S{0,99}/devices[-:])?(?:\d{1,9}[-:](?=\D|$)| *\d{1,9}\t)?")
_SPACES = str.maketrans({"\xa0": " ", "\u200b": "", "\ufeff": "", "\u201c": '"', "\u201d": '"'})


class DumpError(ValueError):
    """The text is in none of the supported formats, or one of its lines is invalid."""


class Line(NamedTuple):
    """One line of a dump that is not empty.

    ``text`` is stripped of whitespace and of the prefixes that mail, grep and cat add. ``raw``
    keeps the indentation, and of these prefixes lacks only the quotation marks (``>``) of mail.
    """

    number: int
    text: str
    raw: str

    def error(self, problem: str) -> DumpError:
        """Return the error for a problem in this line."""
        return DumpError(f"line {self.number}: {problem} in {self.text[:80]!r}")

    def integer(self, word: str, base: int = 10) -> int:
        """Parse ``word`` as an integer. For other text, raise a DumpError that names this line."""
        if not re.fullmatch("[0-9a-fA-F]{1,16}" if base == 16 else "-?[0-9]{1,10}", word):
            raise self.error("not a number")
        return int(word, base)


def decode(data: bytes) -> str:
    """Return the text of a file in UTF-8. Other bytes are replaced, because a name can have any."""
    if len(data) > MAX_BYTES:
        raise DumpError(f"has more than {MAX_BYTES >> 20} MiB; the beginning is enough")
    return data.decode("utf-8-sig", "replace")


def lines_of(text: str) -> list[Line]:
    """Split a pasted text into its lines, cleaned and without the empty lines.

    Only CR and LF end a line, because a device can put other line separators into its name.
    """
    lines = []
    plain = _COLOUR.sub("", text).translate(_SPACES).replace("&quot;", '"')
    parts = re.split(r"\r{0,2}\n|\r", plain, maxsplit=_MAX_LINES)
    if len(parts) > _MAX_LINES:
        raise DumpError(f"has {_MAX_LINES:,} lines or more; the beginning is enough")
    for number, line in enumerate(parts, 1):
        prefix = _PREFIX.match(line)
        if rest := line[prefix.end() if prefix else 0 :].strip():
            lines.append(Line(number, rest, re.sub("^(?: {0,8}>)+", "", line).rstrip()))
    return lines
