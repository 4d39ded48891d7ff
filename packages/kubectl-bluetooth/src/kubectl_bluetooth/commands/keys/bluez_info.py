"""Reads the file `info` of a bond, as BlueZ 5.55 and later write it (doc/settings-storage.txt).

The plugin is installed without the other packages, so it cannot use bluezclient. A test checks that
`defect` agrees with bluezclient's rules.
"""

from __future__ import annotations

import re
from collections.abc import Iterator

# A parsed file: the values by group and then by name.
Groups = dict[str, dict[str, str]]

# The old and the new name of the group that stores the key of LE Secure Connections.
_OLD = "SlaveLongTermKey"
_NEW = "PeripheralLongTermKey"
_KEY_GROUPS = ("LinkKey", "LongTermKey", _NEW)
# The lowest and the highest valid value of each number that is stored with a key.
_LE_RANGES = {
    "Authenticated": (0, 3),
    "EncSize": (7, 16),
    "EDiv": (0, 0xFFFF),
    "Rand": (0, 2**64 - 1),
}
_RANGES = {
    "LinkKey": {"Type": (0, 8), "PINLength": (0, 16)},
    "LongTermKey": _LE_RANGES,
    _NEW: _LE_RANGES,
}
_ESCAPES = {"s": " ", "t": " ", "n": " ", "r": " ", "\\": "\\"}
# The values of LE Appearance and Class of Device (Bluetooth Assigned Numbers, 2.6 and 2.8).
_APPEARANCES = {
    0x180: "remote",
    0x3C1: "keyboard",
    0x3C2: "mouse",
    0x3C3: "gamepad",
    0x3C4: "gamepad",
}
_MAJOR_CLASSES = {1: "computer", 2: "phone", 4: "audio"}
_INPUT_CLASS = 5
_KEYBOARD = 0x40
_POINTER = 0x80
_MINOR_CLASSES = {1: "gamepad", 2: "gamepad", 3: "remote"}


def parse(content: bytes) -> Groups:
    """Parse a file in GLib's key file format, and return its values by group and name.

    Raises ValueError for a damaged line. The message never contains a Bluetooth key.
    """
    groups: Groups = {}
    values = None
    for number, whole in enumerate(content.decode(errors="replace").split("\n"), 1):
        line = whole.removesuffix("\r").lstrip(" \t")
        if header := re.fullmatch(r"\[([^\[\]]+)\][ \t]*", line):
            values = groups.setdefault(header[1], {})
        elif values is not None and (entry := re.match(r"([^\[\]=#][^=]*?)[ \t]*=[ \t]*", line)):
            values[entry[1]] = line[entry.end() :]
        elif line and not line.startswith("#"):
            cause = "is not text in UTF-8" if "\0" in line else "is damaged"
            raise ValueError(f"line {number} {cause}")
    return groups


def in_current_spelling(info: bytes) -> bytes:
    """Return BlueZ's file `info` of a bond in the spelling that every operator release loads.

    Up to BlueZ 5.61, the key of LE Secure Connections is only in the group SlaveLongTermKey, which
    this function renames. bluetoothd also accepts a key with 0x before it or spaces after it
    (src/adapter.c, get_ltk), and this function removes both.
    """
    info = re.sub(rb"(?m)^(Key[ \t]*=[ \t]*)0x", rb"\1", info.removeprefix(b"\xef\xbb\xbf"))
    info = re.sub(rb"(?m)[ \t]+(?=\r?$)", b"", info)
    has_both = f"[{_NEW}]".encode() in info
    return info if has_both else info.replace(f"[{_OLD}]".encode(), f"[{_NEW}]".encode())


def defect(info: Groups, device: str) -> str:
    """Return the reason why the operator cannot use a bond, or an empty string if it can.

    `info` is the bond's parsed file, and `device` is the device's address in upper case.
    """
    return next(_defects(info, device), "")


def _defects(info: Groups, device: str) -> Iterator[str]:
    """Yield each reason why the operator cannot use the bond of the device with this address."""
    general = info.get("General", {})
    if not any("Key" in info.get(group, {}) for group in _KEY_GROUPS):
        by_cable = general.get("CablePairing") == "true"
        yield "it pairs by cable, which is not supported" if by_cable else "it has no key"
    for group in (*_KEY_GROUPS, _OLD, "IdentityResolvingKey"):
        if not re.fullmatch("[0-9A-Fa-f]{32}", info.get(group, {}).get("Key", "0" * 32)):
            yield f"the key in [{group}] is damaged"
    for group in filter(info.__contains__, _RANGES):
        for name, (lowest, highest) in _RANGES[group].items():
            text = info[group].get(name, "" if name == "Rand" else "0")
            is_number = re.fullmatch("[0-9]{1,20}|0x[0-9A-Fa-f]{16}", text)
            if not (is_number and lowest <= int(text, 16 if "x" in text else 10) <= highest):
                yield f"{name} in [{group}] is not a number from {lowest} to {highest}"
    if info.get("LinkKey", {}).get("Type") == "3":
        yield "it has a debug key"
    is_static = device[0] in "CDEF"
    if general.get("AddressType", "public") not in ("public", "static" if is_static else "public"):
        yield "the device has no lasting address"


def text(info: Groups, name: str) -> str:
    """Return a value of the group [General] with GLib's escapes resolved; empty if it is missing.

    An escaped tab or line break becomes a space.
    """
    value = info.get("General", {}).get(name, "")
    return re.sub(r"\\([stnr\\])", lambda escape: _ESCAPES[escape[1]], value)


def kind(info: Groups) -> str:
    """Return the kind of device that a bond belongs to, such as "keyboard" or "gamepad".

    The result is "input" for an input device of another kind, and empty if the kind is unknown.
    """
    word, appearance = (_hexadecimal(text(info, name)) for name in ("Class", "Appearance"))
    major = word >> 8 & 0x1F
    rows = (
        (major == _INPUT_CLASS and word & _KEYBOARD, "keyboard"),
        (major == _INPUT_CLASS and word & _POINTER, "mouse"),
        (major == _INPUT_CLASS, _MINOR_CLASSES.get(word >> 2 & 0xF, "input")),
        (appearance in _APPEARANCES, _APPEARANCES.get(appearance, "")),
        (major in _MAJOR_CLASSES, _MAJOR_CLASSES.get(major, "")),
        (re.search("0000(1124|1812)-", text(info, "Services")), "input"),
    )
    return next((name for applies, name in rows if applies), "")


def _hexadecimal(number: str) -> int:
    """Parse a hexadecimal number, and return 0 if it is not valid."""
    return int(number, 16) if re.fullmatch("(0x)?[0-9A-Fa-f]{1,8}", number) else 0
