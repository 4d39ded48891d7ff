"""Read the current state of an evdev node: keys, switches, axes and contacts."""

from __future__ import annotations

from collections.abc import Mapping

from inputid import codes

from .._limits import MULTITOUCH
from .._snapshot import AbsInfo
from . import ioctls
from .state import State


class StateReader:
    """Reads the state of an evdev node that has the axes of ``absinfo``."""

    def __init__(self, absinfo: Mapping[int, AbsInfo]) -> None:
        self._plain = tuple(code for code in absinfo if code not in MULTITOUCH)
        slots = absinfo.get(codes.ABS_MT_SLOT)
        self._slots = slots.maximum + 1 if slots else 0
        self._per_slot = tuple(
            code for code in absinfo if code in MULTITOUCH and code != codes.ABS_MT_SLOT
        )

    def read(self, fd: int) -> State:
        """Return the state of the node that is open as ``fd``. Raises OSError."""
        columns = [ioctls.slots(fd, code, self._slots) for code in self._per_slot if self._slots]
        slotted = bool(columns) and all(columns)
        rows = zip(*columns, strict=True) if slotted else ()
        return State(
            keys=ioctls.keys(fd),
            switches=ioctls.switches(fd),
            axes={code: ioctls.absinfo(fd, code).value for code in self._plain},
            slot=ioctls.absinfo(fd, codes.ABS_MT_SLOT).value if slotted else 0,
            contacts=tuple(dict(zip(self._per_slot, row, strict=True)) for row in rows),
        )
