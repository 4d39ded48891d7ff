"""Determine the rest position of each axis, to which a mirror returns when its device disconnects.

An axis rests at its centre or at an end. Its code and range decide which, because a person may be
moving the axis whenever its position is read. Measured positions decide only the cases that code
and range leave open, and only if a person would not hold the axes in that position. For example,
ABS_Z and ABS_RZ are the triggers of some gamepads, and the right stick of others. Two measurements
are used: the positions in the first snapshot, and the positions during the last long period in
which the device was at rest.
"""

from __future__ import annotations

import math
from collections.abc import Callable, Iterable, Mapping, Set
from dataclasses import replace
from operator import attrgetter

import inputid
from inputid import codes

from .._limits import MULTITOUCH
from .._snapshot import AbsInfo, Snapshot
from .state import State

# Axes that return to their centre with any range: sticks, rudder pedals, steering wheels. Others do
# if their range is signed, like a hat's range. The Wii Balance Board has weights on its hat axes.
_STICKS = frozenset({codes.ABS_X, codes.ABS_Y, codes.ABS_RUDDER, codes.ABS_WHEEL})
_RX_RY = frozenset({codes.ABS_RX, codes.ABS_RY})
_Z_RZ = frozenset({codes.ABS_Z, codes.ABS_RZ})
_PEDALS = frozenset({codes.ABS_GAS, codes.ABS_BRAKE})
_PRESSED = _PEDALS | {codes.ABS_PRESSURE}
# Axes that stay where they were turned or set.
_KEPT = frozenset({codes.ABS_VOLUME, codes.ABS_PROFILE, codes.ABS_DISTANCE, codes.ABS_TOOL_WIDTH})
# Axes that show that a device is a stick, a wheel, pedals or a throttle.
_OF_VEHICLES = _RX_RY | _Z_RZ | _PEDALS | (_STICKS - {codes.ABS_RUDDER}) | {codes.ABS_THROTTLE}
_POINTERS = frozenset({"touchpad", "touchscreen", "tablet", "tablet_pad", "mouse"})

SHORTEST_STILL_PERIOD = 10.0  # s

Axes = Mapping[int, AbsInfo]
Reading = Mapping[int, int]
_minimum = attrgetter("minimum")
_maximum = attrgetter("maximum")


class StillPeriods:
    """Finds the rest positions of a device's axes, by waiting for a period without any input.

    A period counts only if each axis is at a position where it can rest. Small changes are ignored,
    because released sticks are never quite still.
    """

    def __init__(self, snapshot: Snapshot) -> None:
        self._snapshot = snapshot
        is_sensor = "accelerometer" in inputid.classes(snapshot.capabilities)
        self._codes = frozenset(() if is_sensor else rest_positions(snapshot))
        self._axes: Reading = {}
        self._began = 0.0
        self._found: Reading = {}

    @property
    def has_axes(self) -> bool:
        """Whether there is any axis whose rest position can be found."""
        return bool(self._codes)

    def observe(self, state: State, now: float) -> None:
        """Record one sample of the device's state, taken at ``now`` seconds.

        When the axes have not moved and no key was pressed for SHORTEST_STILL_PERIOD, their
        positions become the rest positions, if they are plausible.
        """
        axes = {code: state.axes[code] for code in self._codes & state.axes.keys()}
        if state.keys or not self._are_equal(axes, self._axes):
            self._axes = axes
            self._began = now
        elif now - self._began >= SHORTEST_STILL_PERIOD:
            self._began = math.inf  # each period is judged once
            rests = rest_positions(replace(self._snapshot, rests=self._axes))
            self._found = rests if self._are_equal(self._axes, rests) else self._found

    def new_rests(self) -> Mapping[int, int]:
        """Return the rest positions that were found, or {} if they equal the known positions."""
        known = self._snapshot.rests or rest_positions(self._snapshot)
        return {} if self._are_equal(self._found, known) else self._found

    def _are_equal(self, axes: Reading, others: Reading) -> bool:
        return all(
            code in others and _is_at(self._snapshot.absinfo[code], value, others[code])
            for code, value in axes.items()
        )


def rest_positions(snapshot: Snapshot) -> dict[int, int]:
    """Return the rest position of each axis that has one, by ABS_* code.

    Positions on a surface have none, because a lifted finger has no position. Knobs that stay where
    they were turned and the ABS_MT_* codes of contacts have none either. ``Snapshot.rests`` is
    treated as a measurement that may be wrong, since a stored snapshot can contain the position of
    a deflected stick.
    """
    classes = set(inputid.classes(snapshot.capabilities))
    is_pointer = bool(classes & _POINTERS) and not snapshot.has_gamepad_controls
    axes = {
        code: axis
        for code, axis in snapshot.absinfo.items()
        if _springs_back(code, pointer=is_pointer)
    }
    if _is_rudder_a_dial(snapshot):
        axes.pop(codes.ABS_RUDDER, None)
    if "accelerometer" in classes:  # each reading shows how the device is held or turned
        return {code: centre(axis) for code, axis in axes.items()}
    first = {code: axis.value for code, axis in axes.items()}
    reading = {**first, **snapshot.rests}
    centred = _right_stick(axes, (first, reading))
    if not snapshot.has_gamepad_controls:
        centred |= {code for code, axis in axes.items() if is_near_centre(axis, reading[code])}
    are_reversed = not snapshot.has_gamepad_controls and _are_at(axes, reading, _PEDALS, _maximum)
    rests = {}
    for code, axis in axes.items():
        if code not in _PRESSED and (code in _STICKS | centred or axis.minimum < 0):
            rests[code] = reading[code] if is_near_centre(axis, reading[code]) else centre(axis)
        else:
            rests[code] = axis.maximum if are_reversed and code in _PEDALS else axis.minimum
    return rests


def centre(axis: AbsInfo) -> int:
    """Return the centre of an axis, rounded up, as gamepads report it."""
    return (axis.minimum + axis.maximum + 1) // 2


def is_near_centre(axis: AbsInfo, position: int) -> bool:
    """Return whether a released stick can be at this position. It rarely is at the exact centre."""
    return _is_at(axis, position, centre(axis))


def _is_at(axis: AbsInfo, position: int, place: int) -> bool:
    return abs(position - place) <= (axis.maximum - axis.minimum) // 32


def _are_at(axes: Axes, reading: Reading, some: Set[int], place: Callable[[AbsInfo], int]) -> bool:
    return all(
        code in axes and _is_at(axes[code], reading[code], place(axes[code])) for code in some
    )


def _springs_back(code: int, *, pointer: bool) -> bool:
    if code in MULTITOUCH or code in _KEPT:
        return False
    return not pointer or code == codes.ABS_PRESSURE


def _is_rudder_a_dial(snapshot: Snapshot) -> bool:
    """Return whether ABS_RUDDER is a knob without a spring, as on the Atari VCS Classic.

    The kernel gives this code to the HID usage Dial too (drivers/hid/hid-input.c). A real rudder
    comes with a stick, a wheel, brakes or a throttle, or it has no buttons at all.
    """
    return _OF_VEHICLES.isdisjoint(snapshot.absinfo) and bool(snapshot.codes(codes.EV_KEY))


def _right_stick(axes: Axes, readings: Iterable[Reading]) -> frozenset[int]:
    """Return the codes of the right stick, which are ABS_RX and ABS_RY, or ABS_Z and ABS_RZ.

    The other pair are the triggers, if the device has them.
    """
    if not axes.keys() >= _Z_RZ:
        return _RX_RY
    if not axes.keys() >= _RX_RY:
        return _Z_RZ
    # The DualShock 4 without its driver has its triggers on ABS_RX and ABS_RY. On other gamepads
    # both triggers would have to be half pulled, with the stick in a corner that it cannot reach.
    is_swapped = any(
        _are_at(axes, reading, _Z_RZ, centre) and _are_at(axes, reading, _RX_RY, _minimum)
        for reading in readings
    )
    return _Z_RZ if is_swapped else _RX_RY
