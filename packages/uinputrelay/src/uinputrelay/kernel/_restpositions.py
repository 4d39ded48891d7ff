"""Determine the rest position of each axis, to which a mirror returns when its device disconnects.

The rest positions are those that the axes held longest while the whole device was still (see
``StillPeriods``). Until that is known, they are derived from the first reading, when a thumb may be
on a stick: a plausible value is used, any other one is replaced by the usual position of the axis.
That differs between devices: ABS_Z is a trigger on some, and the right stick on others.
"""

from __future__ import annotations

from collections.abc import Mapping

import inputid
from inputid import codes

from ..limits import MULTITOUCH
from ..snapshot import AbsInfo, Snapshot
from ._state import State

# Axes that return to their centre with any range: sticks, rudder pedals, steering wheels.
_STICKS = frozenset({codes.ABS_X, codes.ABS_Y, codes.ABS_RUDDER, codes.ABS_WHEEL})
_RX_RY = frozenset({codes.ABS_RX, codes.ABS_RY})
_Z_RZ = frozenset({codes.ABS_Z, codes.ABS_RZ})
_HATS = range(codes.ABS_HAT0X, codes.ABS_HAT3Y + 1)
_PRESSED = frozenset({codes.ABS_GAS, codes.ABS_BRAKE, codes.ABS_PRESSURE})
# Axes that stay where they were turned or set.
_KEPT = frozenset({codes.ABS_VOLUME, codes.ABS_PROFILE, codes.ABS_DISTANCE, codes.ABS_TOOL_WIDTH})
_POINTERS = frozenset({"touchpad", "touchscreen", "tablet", "tablet_pad", "mouse"})

SHORTEST_STILL_PERIOD = 10.0  # s; a player also runs straight ahead for some seconds


class StillPeriods:
    """Finds the positions of the axes in the longest period in which the device did not change.

    A single axis can be held longest at its end, like the throttle in a race. But then other axes
    and keys change. Small changes are ignored, because released sticks are never quite still.
    """

    def __init__(self, snapshot: Snapshot) -> None:
        self._rests = rest_positions(snapshot)
        is_sensor = "accelerometer" in inputid.classes(snapshot.capabilities)
        self._noise = {
            code: (axis.maximum - axis.minimum) // 32
            for code, axis in snapshot.absinfo.items()
            if code in self._rests and not is_sensor
        }
        self._axes: Mapping[int, int] = {}
        self._began = 0.0
        self._longest = SHORTEST_STILL_PERIOD
        self._found: Mapping[int, int] = {}

    @property
    def has_axes(self) -> bool:
        """Whether there is any axis whose rest position can be found."""
        return bool(self._noise)

    def observe(self, state: State, now: float) -> None:
        """Compare the state of the device with the last ones. ``now`` is in seconds."""
        axes = {code: state.axes[code] for code in self._noise.keys() & state.axes.keys()}
        if state.keys or not self._are_equal(axes, self._axes):
            self._axes, self._began = axes, now
        elif now - self._began >= self._longest:
            self._longest, self._found = now - self._began, self._axes

    def new_rests(self) -> Mapping[int, int]:
        """Return the rest positions that were found; none if they equal the known ones."""
        return {} if self._are_equal(self._found, self._rests) else self._found

    def _are_equal(self, axes: Mapping[int, int], others: Mapping[int, int]) -> bool:
        return all(
            code in others and abs(value - others[code]) <= self._noise[code]
            for code, value in axes.items()
        )


def rest_positions(snapshot: Snapshot) -> dict[int, int]:
    """Return the rest position of each axis that has one, by ABS_* code.

    Positions on a surface have none, because a lifted finger has no position. Knobs that stay where
    they were turned and the ABS_MT_* codes of contacts have none either.
    """
    if snapshot.rests:
        return dict(snapshot.rests)
    classes = set(inputid.classes(snapshot.capabilities))
    has_reported = any(axis.value != 0 for axis in snapshot.absinfo.values())
    if has_reported and "accelerometer" in classes:
        # A motion sensor measures gravity even at rest.
        return {code: axis.value for code, axis in snapshot.absinfo.items()}
    return {
        code: _rest_position(snapshot, code, axis, has_reported)
        for code, axis in snapshot.absinfo.items()
        if _springs_back(code, pointer=bool(classes & _POINTERS))
    }


def centre(axis: AbsInfo) -> int:
    """Return the centre of an axis, rounded up, as gamepads report it."""
    return (axis.minimum + axis.maximum + 1) // 2


def is_near_centre(axis: AbsInfo, position: int) -> bool:
    """Return whether a released stick can be at this position. It rarely is at the exact centre."""
    return abs(position - centre(axis)) * 8 <= axis.maximum - axis.minimum


def _springs_back(code: int, *, pointer: bool) -> bool:
    if code in MULTITOUCH or code in _KEPT:
        return False
    return not pointer or code == codes.ABS_PRESSURE


def _rest_position(snapshot: Snapshot, code: int, axis: AbsInfo, has_reported: bool) -> int:
    """Return the rest position. ``has_reported`` is False before the first report of a device."""
    if has_reported and is_near_centre(axis, axis.value):
        return axis.value
    if code in _HATS or _is_stick(snapshot, code, axis):
        return centre(axis)
    if has_reported and axis.value == axis.maximum:
        return axis.maximum  # pedals with reversed polarity
    return axis.minimum


def _is_stick(snapshot: Snapshot, code: int, axis: AbsInfo) -> bool:
    if code in _PRESSED:
        return False
    if code in _STICKS or axis.minimum < 0:
        return True
    return code in _right_stick(snapshot)


def _right_stick(snapshot: Snapshot) -> frozenset[int]:
    """Return the codes of the right stick; the other two are triggers, if the device has them."""
    axes = snapshot.absinfo
    if not axes.keys() >= _Z_RZ:
        return _RX_RY
    if not axes.keys() >= _RX_RY:
        return _Z_RZ
    # The DualShock 4 without its driver, for example, has its triggers on ABS_RX and ABS_RY.
    is_centred = all(is_near_centre(axes[code], axes[code].value) for code in _Z_RZ)
    return _Z_RZ if is_centred else _RX_RY
