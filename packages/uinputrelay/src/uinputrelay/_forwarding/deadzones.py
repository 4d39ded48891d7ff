"""Report positions near the centre of an axis as the centre.

A claim states the size of this dead zone as the axis's flat. The kernel only reports the flat to
readers (drivers/input/evdev.c has no filter for it; the legacy joydev had one), so the relay
applies it.
"""

from __future__ import annotations

import struct
from collections.abc import Mapping
from dataclasses import dataclass

from inputid import codes

from .._kernel.ioctls import EVENT_SIZE
from .._kernel.restpositions import centre, is_near_centre, rest_positions
from .._snapshot import Snapshot

_EVENT = struct.Struct("@HHi")  # type, code and value, at the end of struct input_event
_VALUE = struct.Struct("@i")
_EVENT_AT = EVENT_SIZE - _EVENT.size
_VALUE_AT = EVENT_SIZE - _VALUE.size


@dataclass(frozen=True)
class DeadZones:
    """The flat and the centre of each axis that has a dead zone, by ABS_* code."""

    zones: Mapping[int, tuple[int, int]]

    def position(self, code: int, value: int) -> int:
        """Return the centre of an axis if ``value`` is inside its dead zone, or else ``value``."""
        flat, middle = self.zones.get(code, (-1, 0))
        return middle if abs(value - middle) <= flat else value

    def positions(self, axes: Mapping[int, int]) -> dict[int, int]:
        """Return the position of each axis, by ABS_* code, after applying the dead zones."""
        return {code: self.position(code, value) for code, value in axes.items()}

    def events(self, data: bytes) -> bytes:
        """Return raw events in which each position inside a dead zone is replaced with the centre.

        The kernel drops events that repeat the last position, and frames without any change.
        """
        changed = bytearray(data)
        for start in range(0, len(data), EVENT_SIZE):
            event_type, code, value = _EVENT.unpack_from(data, start + _EVENT_AT)
            if event_type == codes.EV_ABS and code in self.zones:
                _VALUE.pack_into(changed, start + _VALUE_AT, self.position(code, value))
        return bytes(changed)


def dead_zones(snapshot: Snapshot, flats: Mapping[int, int]) -> DeadZones | None:
    """Return the dead zones for the desired flat of each axis, or None without any.

    Only axes that rest in the middle have one: a half-pulled trigger would stick at its centre.
    """
    axes = snapshot.absinfo
    rests = rest_positions(snapshot)
    zones = {
        code: (flat, centre(axes[code]))
        for code, flat in flats.items()
        if flat > 0 and code in rests and is_near_centre(axes[code], rests[code])
    }
    return DeadZones(zones) if zones else None
