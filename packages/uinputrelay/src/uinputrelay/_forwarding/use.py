"""Notice that a person uses a device, from the events of one input node.

Events alone do not show that: the sticks and motion sensors of a DualSense report noise all the
time. An axis counts when it has moved further than its noise. forward.c has the same rule.
"""

from __future__ import annotations

import ctypes
import os
from functools import partial

import inputid
from inputid import codes

from .._inputs.discovery import InputNode
from .._inputs.source import open_checked
from .._kernel import ioctls
from .._kernel.restpositions import rest_positions
from .._limits import CODE_COUNTS
from .._mirrors.split import is_gamepad
from .._snapshot import Snapshot

TYPES = frozenset({codes.EV_KEY, codes.EV_REL, codes.EV_ABS})
# The noise of an axis is its range divided by one of these numbers. For a DualSense, that is 16 of
# 256 steps for a control, 0.125 g for acceleration, and 8 degrees per second for rotation.
_CONTROL = 16
_ACCELERATION = 64
_ROTATION = 512
# A position within a sixth of the range from an end counts as that end. When a stick is pushed
# diagonally, each of its axes is a seventh of the range from its end.
_AT_STOP = 6
_NEVER = 1 << 40


def counted_types(snapshot: Snapshot) -> frozenset[int]:
    """Return the event types that the relay reads from a watched node that no pod reads.

    A DualSense at rest reports 2,400 motion events a second. These and the events of a touchpad
    stay in the kernel, because the polling of ``UseWatch`` notices the new positions.
    """
    is_polled = {"accelerometer", "touchpad"} & {*inputid.classes(snapshot.capabilities)}
    return frozenset() if is_polled else TYPES


def noise(snapshot: Snapshot) -> dict[int, int]:
    """Return, by ABS_* code, how far each axis can move without a person touching the device.

    ABS_MISC and the codes after it are left out: hid-input puts counters and vendor data there.
    """
    is_sensor = "accelerometer" in inputid.classes(snapshot.capabilities)

    def part(code: int) -> int:
        return _CONTROL if not is_sensor else _ACCELERATION if code <= codes.ABS_Z else _ROTATION

    return {
        code: abs(axis.maximum - axis.minimum) // part(code)
        for code, axis in snapshot.absinfo.items()
        if code < codes.ABS_MISC
    }


def is_held(snapshot: Snapshot, code: int, position: int) -> bool:
    """Return whether a person holds an axis of a gamepad at an end that is not its rest position.

    Other constant positions do not count: a hand cannot keep an axis still there, but a worn stick
    or a throttle does stay there. A node without buttons is not a gamepad: the camera of a Wii
    Remote reports its maximum while it sees nothing.
    """
    rests = rest_positions(snapshot) if is_gamepad(snapshot) else {}
    if code not in rests or not snapshot.codes(codes.EV_KEY):
        return False
    axis = snapshot.absinfo[code]
    near = abs(axis.maximum - axis.minimum) // _AT_STOP
    stops = (stop for stop in (axis.minimum, axis.maximum) if abs(stop - rests[code]) > near)
    return any(abs(position - stop) <= near for stop in stops)


class _Axis(ctypes.Structure):
    _fields_ = (("position", ctypes.c_longlong), ("noise", ctypes.c_longlong))


class Uses(ctypes.Structure):
    """Counts the events that a person has caused: `struct uses` of forward.c."""

    _fields_ = (("count", ctypes.c_ulonglong), ("axes", _Axis * CODE_COUNTS[codes.EV_ABS]))

    @classmethod
    def of(cls, snapshot: Snapshot) -> Uses:
        """Return a new counter for an input node."""
        uses = cls()
        known = noise(snapshot)
        for code, axis in enumerate(uses.axes):
            axis.noise = known.get(code, _NEVER)
        return uses

    def note(self, data: bytes) -> None:
        """Count each key event, relative movement, and axis movement beyond noise in raw events."""
        for kind, code, value in ioctls.decode(data):
            if kind == codes.EV_ABS:
                self.move(code, value)
            elif kind in TYPES:
                self.count += 1

    def move(self, code: int, position: int) -> None:
        """Count a use if an axis has moved beyond its noise from its last counted position."""
        axis = self.axes[code]
        if abs(position - axis.position) > axis.noise:
            axis.position = position
            self.count += 1


class UseWatch:
    """Detects whether a person uses one input node, for idle detection.

    The thread that reads the node's events counts them in ``events``. That is not enough, because a
    held key or stick causes no events, and event types that are not forwarded are filtered out. So
    this class also polls the node's state. It uses a descriptor of its own, because EVIOCGKEY
    discards the queued key events of the descriptor.
    """

    def __init__(self, node: InputNode, snapshot: Snapshot) -> None:
        """Open the input node for polling its state. Raises OSError or WrongDeviceError."""
        self.events = Uses.of(snapshot)
        self._polled = Uses.of(snapshot)
        self._count = -1
        self._fd = open_checked(node.path, node.identity)
        try:
            ioctls.set_mask(self._fd, frozenset())
            # An axis that has never moved is not held: the kernel has 0 until the first report.
            self._unmoved = {code: ioctls.absinfo(self._fd, code).value for code in noise(snapshot)}
            self._codes = tuple(self._unmoved)
        except BaseException:
            os.close(self._fd)
            raise

    def was_used(self, snapshot: Snapshot) -> bool:
        """Return whether a person has used the input node since the last call. Raises OSError.

        The first call returns True.
        """
        positions = {code: ioctls.absinfo(self._fd, code).value for code in self._codes}
        for code, position in positions.items():
            self._polled.move(code, position)
        before = self._count
        self._count = self.events.count + self._polled.count
        self._unmoved = {
            code: initial for code, initial in self._unmoved.items() if positions[code] == initial
        }
        moved = positions.keys() - self._unmoved.keys()
        is_pressed = bool(ioctls.keys(self._fd))
        is_pressed = is_pressed or any(is_held(snapshot, code, positions[code]) for code in moved)
        return is_pressed or before != self._count

    def close(self) -> None:
        """Close the descriptor."""
        ioctls.in_background(partial(os.close, self._fd))
