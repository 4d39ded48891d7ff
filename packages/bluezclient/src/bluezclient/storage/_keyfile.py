"""Reads the key files that bluetoothd writes with GLib's GKeyFile: sections of key=value lines.

Parsed values are used only to check files. Files are stored, merged and restored as bytes.
"""

from __future__ import annotations

import re

Sections = dict[str, dict[str, str]]
_HEADER = re.compile(rb"^[ \t]*\[([^\]\r\n]+)\]", re.MULTILINE)
# The syntax of GLib 2.84 (gkeyfile.c: g_key_file_parse_line, g_key_file_is_key_name).
_SPACE = b" \t\f\r"
_GROUP = re.compile(r"\[([^\[\]\x00-\x1f\x7f]+)\][ \t]*")
_KEY = re.compile(r"[^\[\]]*[^\[\] ](\[[\w.@-]*\])?")
_ESCAPES = {r"\s": " ", r"\t": "\t", r"\n": "\n", r"\r": "\r", r"\\": "\\"}


class KeyFileError(ValueError):
    """The bytes are not a key file."""


def parse_key_file(content: bytes) -> Sections:
    """Return the sections of a key file.

    Raises `KeyFileError`, whose text does not quote the content.
    """
    sections: Sections = {}
    values = None
    for number, whole in enumerate(content.replace(b"\r\n", b"\n").split(b"\n"), 1):
        line = whole.lstrip(_SPACE).partition(b"\0")[0].decode("utf-8", "replace")
        if not line or line.startswith("#"):
            continue
        key, equals, value = line.partition("=")
        key = key.rstrip(_SPACE.decode())
        if header := _GROUP.fullmatch(line):
            values = sections.setdefault(header[1], {})
        elif equals and values is not None and _KEY.fullmatch(key):
            values[key] = value.lstrip(_SPACE.decode())
        else:
            raise KeyFileError(f"not a key file (line {number})")
    return sections


def with_lost_sections(new: bytes, old: bytes) -> bytes:
    """Return `new`, followed by the sections that only `old` has, byte for byte."""
    present = _sections(new)
    lost = [content for name, content in _sections(old).items() if name not in present]
    if not lost:
        return new
    return b"\n".join([new if new.endswith(b"\n") else new + b"\n", *lost])


def _sections(content: bytes) -> dict[bytes, bytes]:
    """Return the sections with their headers, without the empty lines between them."""
    headers = list(_HEADER.finditer(content))
    ends = [header.start() for header in headers[1:]] + [len(content)]
    sections: dict[bytes, bytes] = {}
    for header, end in zip(headers, ends, strict=True):
        section = content[header.start() : end].rstrip(b"\n") + b"\n"
        sections[header[1]] = sections.get(header[1], b"") + section
    return sections


def text(value: str) -> str:
    """Return a string value without GLib's escapes, such as `\\\\s` for a leading space."""
    return re.sub(r"\\[stnr\\]", lambda escape: _ESCAPES[escape[0]], value)


def parse_number(value: str | None, base: int = 16) -> int | None:
    """Return the integer in a value of a key file, or None if it is missing or malformed."""
    try:
        return None if value is None else int(value, base)
    except ValueError:
        return None


def items(value: str | None) -> frozenset[str]:
    """Return the items of a list value, which are separated by semicolons."""
    return frozenset((value or "").split(";")) - {""}
