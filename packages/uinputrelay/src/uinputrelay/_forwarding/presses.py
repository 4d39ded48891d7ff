"""Count the presses on a gamepad, which decide its player. forward.c has the same rule.

A press is a button that goes down, or an axis that leaves its rest position by more than a quarter
of its range. The axis has to be near its rest position before. So a stick that drifts, trembles or
is stuck does not count, and neither does an axis whose rest position was guessed wrongly.

A trigger counts only as an axis, because its button goes down at the lightest contact, such as that
of a cushion.
"""

from __future__ import annotations

import ctypes
from collections.abc import Mapping

from inputid import codes

from .._kernel import ioctls
from .._limits import CODE_COUNTS
from .._snapshot import AbsInfo

_TRIGGERS = {
    codes.BTN_TL2: (codes.ABS_Z, codes.ABS_BRAKE),
    codes.BTN_TR2: (codes.ABS_RZ, codes.ABS_GAS),
}
_NEVER = 1 << 40


class _Axis(ctypes.Structure):
    _fields_ = tuple((name, ctypes.c_longlong) for name in ("rest", "reach", "was_at_rest"))


class Counter(ctypes.Structure):
    """The part of ``Presses`` that the compiled forwarding uses: `struct presses` of forward.c."""

    _fields_ = (
        ("count", ctypes.c_ulonglong),
        ("is_awaited", ctypes.c_longlong),
        ("trigger_buttons", ctypes.c_longlong * len(_TRIGGERS)),
        ("axes", _Axis * CODE_COUNTS[codes.EV_ABS]),
    )


class Presses:
    """Counts the presses on one gamepad. Only ``take`` may be called while a thread forwards."""

    def __init__(self, absinfo: Mapping[int, AbsInfo]) -> None:
        self.counter = Counter()
        self._absinfo = absinfo
        self._taken = 0
        self._awaited_after = 0

    def restart(self, rests: Mapping[int, int]) -> None:
        """Forget the previous connection, and use these rest positions."""
        self._taken = self._awaited_after = self.counter.count
        self.counter.axes[:] = [_Axis(0, _NEVER)] * len(self.counter.axes)
        triggers = set()
        for code, rest in rests.items():
            axis = self._absinfo[code]
            # hid-input puts counters and vendor data on ABS_MISC and the codes after it.
            if code < codes.ABS_MISC:
                self.counter.axes[code] = _Axis(rest, abs(axis.maximum - axis.minimum) // 4)
            if rest == axis.minimum:
                triggers.add(code)
        self.counter.trigger_buttons[:] = [
            button if triggers.intersection(axes) else -1 for button, axes in _TRIGGERS.items()
        ]

    @property
    def is_awaited(self) -> bool:
        """Whether the next press may change the mirror, and so must not be forwarded yet."""
        return bool(self.counter.is_awaited)

    @property
    def has_arrived(self) -> bool:
        """Whether a press is awaited and has been counted."""
        return self.is_awaited and self.counter.count != self._awaited_after

    def set_awaited(self, is_awaited: bool) -> None:
        """Begin or end the wait for the next press."""
        self.counter.is_awaited = is_awaited
        self._awaited_after = self.counter.count

    def take(self) -> bool:
        """Return whether there was a press since the last call."""
        before = self._taken
        self._taken = self.counter.count
        return before != self._taken

    def note(self, data: bytes) -> None:
        """Count the presses in raw events."""
        for kind, code, value in ioctls.decode(data):
            if kind == codes.EV_ABS:
                self.move(code, value)
            elif kind == codes.EV_KEY and value == 1 and code not in self.counter.trigger_buttons:
                self.counter.count += 1

    def move(self, code: int, position: int) -> None:
        """Note the position of an axis, and count a press if it has just left its rest position."""
        axis = self.counter.axes[code]
        distance = abs(position - axis.rest)
        if distance > axis.reach:
            self.counter.count += axis.was_at_rest
            axis.was_at_rest = False
        elif distance <= axis.reach // 2:
            axis.was_at_rest = True

    def without_trigger_buttons(self, data: bytes) -> bytes:
        """Return raw events without the presses of the triggers' buttons."""
        pressed = {(codes.EV_KEY, code, 1) for code in self.counter.trigger_buttons}
        events = ioctls.EVENT.iter_unpack(data)
        return b"".join(ioctls.EVENT.pack(*event) for event in events if event[2:] not in pressed)
