"""Parse the subset of YAML that `libinput record` writes: indented mappings and flow lists."""

from __future__ import annotations

import re
from collections.abc import Iterator

from .._device import Device
from ._described import Described
from ._pasted import DumpError, Line

FIRST = re.compile(r"(devices|libinput|evdev):$|- ?node: ")


def read(lines: list[Line]) -> list[Device]:
    """Return the devices, from the entries below ``evdev:``; raises DumpError."""
    devices: list[Described] = []
    evdev = -1  # indentation of the current evdev: mapping, -1 outside one
    section = ""
    for indent, line in _joined(lines):
        key, _, value = map(str.strip, line.text.partition(":"))
        if indent <= evdev:
            evdev = -1
        if key in ("- node", "-node"):
            devices.append(Described(line, node=value))
        elif key == "evdev" and not value and devices:
            evdev = indent
            section = ""
        elif evdev >= 0 and line.text.endswith(":") and not value:
            section = key
        elif evdev >= 0:
            _add(devices[-1], section, key, value, line)
    if not devices:
        raise DumpError("a libinput recording without a device (- node:)")
    return [described.device() for described in devices]


def _add(described: Described, section: str, key: str, value: str, line: Line) -> None:
    if key == "name":
        described.name = value[1:-1] if value[:1] == '"' and value[-1:] == '"' else value
    elif key == "id":
        described.ids = _list(value, line, 4)
    elif key == "properties":  # the last entry
        described.props = _list(value, line)
        described.is_complete = bool(described.codes)
    elif section == "codes":
        described.codes[line.integer(key)] = _list(value, line)
    elif section == "absinfo":
        low, high, _fuzz, _flat, resolution = _list(value, line, 5)
        described.axes[line.integer(key)] = (low, high, resolution)


def _list(text: str, line: Line, length: int | None = None) -> list[int]:
    """Read a YAML flow list of numbers, ``[3, 1133, 50475, 273]``; a comment may follow it."""
    inner, closed, _rest = text.removeprefix("[").partition("]")
    if not text.startswith("[") or not closed:
        raise line.error("not a list of numbers")
    numbers = [line.integer(word) for word in inner.replace(",", " ").split()]
    if length is not None and len(numbers) != length:
        raise line.error(f"{length} numbers expected")
    return numbers


def _joined(lines: list[Line]) -> Iterator[tuple[int, Line]]:
    """Yield each YAML entry with its indentation, and join the lines of a wrapped list."""
    remaining = (line for line in lines if not line.text.startswith("#"))
    for line in remaining:
        parts = [line.raw.strip()]
        if re.match(r"\w+: *\[", parts[0]):
            while "]" not in parts[-1] and (following := next(remaining, None)):
                parts.append(following.raw.strip())
        yield len(line.raw) - len(line.raw.lstrip()), line._replace(text=" ".join(parts))
