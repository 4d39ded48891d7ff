"""Parse what evtest prints before the first event (evtest.c, print_device_info)."""

from __future__ import annotations

import re

from .. import codes
from .._device import Device
from ._described import Described
from ._pasted import Line

FIRST = re.compile(r"Input driver version|Input device (ID|name):|Supported events:")
_ID = re.compile(r"Input device ID: bus 0x(\w+) vendor 0x(\w+) product 0x(\w+) version 0x(\w+)")
_NUMBERED = re.compile(
    r"(Event type|Event code|Repeat type|Repeat code|Property type) +(\d+) \([^()]*\)( state \d+)?"
)
_AXIS = re.compile(r"(Value|Min|Max|Fuzz|Flat|Resolution)\s+(-?\d+)")
_END = ("Testing ...", "Event: time")


def read(lines: list[Line]) -> list[Device]:
    """Return the devices in the output of evtest. Raises DumpError."""
    devices: list[Described] = []
    is_inside = False
    for line in lines:
        if FIRST.match(line.text) and not (is_inside and not devices[-1].codes):
            devices.append(Described(line))
            is_inside = True
        if is_inside and line.text.startswith(_END):
            devices[-1].is_complete = bool(devices[-1].codes)
            is_inside = False
        elif is_inside and not _add(devices[-1], line):
            if not devices[-1].is_complete or line.text.startswith("Property"):
                raise line.error("unknown text inside of a device")
            is_inside = False
    return [described.device() for described in devices]


def _add(described: Described, line: Line) -> bool:
    """Add the content of one line of evtest to ``described``; return whether it was understood."""
    kind = next(reversed(described.codes), None)
    if match := _NUMBERED.fullmatch(line.text):
        number = line.integer(match[2])
        if match[1] == "Property type":
            described.props.append(number)
        elif match[1].endswith("type"):
            described.codes[number] = []
        elif kind is not None:
            described.codes[kind].append(number)
        return kind is not None or match[1].endswith("type")
    if match := _AXIS.fullmatch(line.text):
        if kind == codes.EV_ABS and described.codes[kind]:
            axis = described.codes[kind][-1]
            names = ("Min", "Max", "Resolution")
            values = dict(zip(names, described.axes.get(axis, (0, 0, 0)), strict=True))
            values[match[1]] = line.integer(match[2])
            described.axes[axis] = values["Min"], values["Max"], values["Resolution"]
        return kind in (codes.EV_ABS, codes.EV_REP)
    if match := _ID.fullmatch(line.text):
        described.ids = [line.integer(word, 16) for word in match.groups()]
    elif line.text.startswith("Input device name:"):
        described.name = line.text.partition(":")[2].strip().strip('"')
    elif line.text == "Properties:":
        described.is_complete = kind is not None
    else:
        return line.text.startswith(("Input driver", "Supported events:", "Key repeat handling:"))
    return True
