"""The API group of the operator, and the conversion between addresses and names of objects."""

from __future__ import annotations

import re

GROUP = "bluetooth.liken.sh"


def address_of(name: str) -> str:
    """Convert an object's name to its Bluetooth address: a0-ab-51-33-b7-12 to A0:AB:51:33:B7:12."""
    return name.upper().replace("-", ":")


def name_of(address: str) -> str:
    """Convert a Bluetooth address to its object's name: A0:AB:51:33:B7:12 to a0-ab-51-33-b7-12."""
    return address.lower().replace(":", "-")


def parse_address(text: str) -> str:
    """Parse a Bluetooth address that a user has typed, and return it in upper case with colons.

    The text may contain colons, dashes, underscores as in BlueZ's logs, or no separators. The
    result is empty if the text is not an address.
    """
    pattern = r"(?:dev_)?([0-9a-f]{2}([-:_]?[0-9a-f]{2}){5})"
    if not (found := re.fullmatch(pattern, text.strip(), re.IGNORECASE)):
        return ""
    return ":".join(re.findall("[0-9A-F]{2}", found[1].upper()))


def is_address(text: str) -> bool:
    """Return whether a text is a Bluetooth address that is written with colons or dashes."""
    return re.fullmatch(r"([0-9a-f]{2}-){5}[0-9a-f]{2}", name_of(text)) is not None
