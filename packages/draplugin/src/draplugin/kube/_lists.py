"""Parses the JSON of objects that any user can write, with limited memory and depth.

A page of a list is parsed one item at a time, so that only one whole item is in memory.
Small JSON values take up to 25 times their size as Python objects. Ten objects of 500 KiB with many
labels would need more than 60 MiB if they were parsed together.
"""

from __future__ import annotations

import json
import re
from collections.abc import Callable, Iterator
from typing import Any

from draplugin.api._versions import Object

_SPACE = re.compile(r"[ \t\r\n]*")
_DECODER = json.JSONDecoder()
# Everything up to the next bracket that is not in a string.
_TO_BRACKET = re.compile(rb'(?:[^"\[\]{}]++|"(?:[^"\\]++|\\.)*+")*+[\[\]{}]')
_MAX_DEPTH = 100


def with_limited_depth(data: bytes) -> bytes:
    """Return JSON in which a string replaces each value that is nested too deeply for Python.

    The opaque parameters of a claim can have 5,000 levels, and `json` fails at about 1,000. One
    claim of any user would then break the list and the watch of all claims.
    """
    if b'"opaque"' not in data:
        return data
    kept = bytearray()
    start = position = depth = 0
    while found := _TO_BRACKET.match(data, position):
        position = found.end()
        if data[position - 1] in b"[{":
            depth += 1
            if depth == _MAX_DEPTH:
                kept += data[start : position - 1] + b'"nested too deeply"'
        else:
            if depth == _MAX_DEPTH:
                start = position
            depth -= 1
    return bytes(kept) + data[start:]


def parse_list(data: bytes, convert: Callable[[Object], Object]) -> Object:
    """Return the JSON object in `data`, in which `convert` has replaced each of the `items`.

    Raises JSONDecodeError or UnicodeDecodeError.
    """
    reader = _Reader(data)
    page: Object = {}
    for _ in reader.entries("{", "}"):
        key = reader.value()
        reader.expect(":")
        if key == "items" and reader.is_at("["):
            page[key] = [convert(reader.value()) for _ in reader.entries("[", "]")]
        else:
            page[key] = reader.value()
    return page


class _Reader:
    """A position in a JSON document."""

    def __init__(self, data: bytes) -> None:
        self._data = data
        # In Latin-1, each byte is one character. Decoded as UTF-8, a single emoji would make Python
        # store the whole page with four bytes for each character (PEP 393).
        self._text = data.decode("latin-1")
        self._position = 0

    def is_at(self, sign: str) -> bool:
        """Skip white space, and return whether `sign` follows."""
        self._skip_space()
        return self._text.startswith(sign, self._position)

    def expect(self, sign: str) -> None:
        """Skip `sign`, or raise JSONDecodeError if something else follows."""
        if not self.is_at(sign):
            raise json.JSONDecodeError(f"Expecting {sign!r}", self._text, self._position)
        self._position += 1

    def entries(self, opening: str, closing: str) -> Iterator[None]:
        """Stop before each entry of an object or an array, which the caller then has to read."""
        self.expect(opening)
        if not self.is_at(closing):
            yield
        while not self.is_at(closing):
            self.expect(",")
            yield
        self.expect(closing)

    def value(self) -> Any:
        """Read the next value."""
        self._skip_space()
        start = self._position
        value, self._position = _DECODER.raw_decode(self._text, start)
        source = self._data[start : self._position]
        if source.isascii():
            return value
        del value  # its texts were decoded as Latin-1
        return json.loads(source)

    def _skip_space(self) -> None:
        if space := _SPACE.match(self._text, self._position):
            self._position = space.end()
