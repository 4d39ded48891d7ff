"""Parse the literals of an expression (cel-go parser/unescape.go)."""

from __future__ import annotations

import re

from ._values import INT64, UINT64, Uint

#: Letters that follow a backslash, and the characters that they stand for.
SIMPLE_ESCAPES = {"a": "\a", "b": "\b", "f": "\f", "n": "\n", "r": "\r", "t": "\t", "v": "\v"}
_ESCAPE = re.compile(
    r"\\(?:(?P<oct>[0-3][0-7]{2})|[xX](?P<hex>[0-9a-fA-F]{2})|u(?P<u4>[0-9a-fA-F]{4})"
    r"|U(?P<u8>[0-9a-fA-F]{8})|(?P<char>[\s\S]))"
)


def parse_int(text: str) -> int:
    """Parse a signed 64-bit integer, decimal or hexadecimal; raises `ValueError`."""
    value = _whole(text)
    if value not in INT64:
        raise ValueError("invalid int literal")
    return value


def parse_uint(text: str) -> Uint:
    """Parse an unsigned 64-bit integer with the suffix u; raises `ValueError`."""
    value = _whole(text[:-1])
    if value not in UINT64:
        raise ValueError("invalid uint literal")
    return Uint(value)


def parse_double(text: str) -> float:
    """Parse a floating-point number; raises `ValueError` if it is too large."""
    value = float(text)
    if value in (float("inf"), float("-inf")):
        raise ValueError("invalid double literal")
    return value


def parse_digits(digits: str) -> int:
    """Parse decimal digits. A number that is far beyond 64 bits is cut, but stays beyond them.

    Python's `int` refuses more than 4,300 digits, even if they are leading zeros.
    """
    return int(digits.lstrip("0")[:30] or "0")


def _whole(text: str) -> int:
    digits = text.removeprefix("-")
    value = int(digits[2:], 16) if digits.startswith("0x") else parse_digits(digits)
    return -value if text.startswith("-") else value


def parse_string(text: str) -> str:
    """Parse a quoted string; raises `ValueError` for an invalid code point."""
    body, raw = _body(text)
    return body if raw else _ESCAPE.sub(_character, body)


def parse_bytes(text: str) -> bytes:
    """Parse `b"..."`: escape sequences are bytes, other characters are encoded as UTF-8."""
    body, raw = _body(text[1:])
    if raw:
        return body.encode()
    # Each character of this text stands for one byte.
    return _ESCAPE.sub(_byte, body.encode().decode("latin-1")).encode("latin-1")


def _body(text: str) -> tuple[str, bool]:
    raw = text[0] in "rR"
    text = text[1:] if raw else text
    quotes = 3 if len(text) >= 6 and text[:3] in ('"""', "'''") else 1
    return text[quotes:-quotes], raw


def _character(match: re.Match[str]) -> str:
    if match["char"]:
        return SIMPLE_ESCAPES.get(match["char"], match["char"])
    code = (
        int(match["oct"], 8)
        if match["oct"]
        else int(match["hex"] or match["u4"] or match["u8"], 16)
    )
    if code > 0x10FFFF or 0xD800 <= code < 0xE000:
        raise ValueError("invalid unicode code point")
    return chr(code)


def _byte(match: re.Match[str]) -> str:
    if match["u4"] or match["u8"]:
        raise ValueError("unable to unescape string")
    return _character(match)
