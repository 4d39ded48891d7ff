"""Pipes that stand in for an input node and its mirror."""

from __future__ import annotations

import os
import struct

from uinputrelay._kernel.state import State

EVENT = struct.Struct("@qqHHi")


def raw(*events: tuple[int, int, int], at: tuple[int, int] = (1_700_000_001, 123_456)) -> bytes:
    return b"".join(EVENT.pack(*at, *event) for event in events)


class NodePipe:
    """A pipe that stands in for an input node. ``put`` queues events, as the kernel does."""

    def __init__(self, state: State) -> None:
        self.fd, self._in = self._ends = os.pipe()
        os.set_blocking(self.fd, False)
        self.current = state
        self.masks: list[frozenset[int] | None] = []
        self.during_state: list[bytes] = []

    def put(self, data: bytes) -> None:
        os.write(self._in, data)

    def mask(self, types: frozenset[int] | None) -> None:
        self.masks.append(types)

    def state(self) -> State:
        """Return the state. The next events of ``during_state`` are queued meanwhile."""
        if self.during_state:
            self.put(self.during_state.pop(0))
        return self.current

    def close(self) -> None:
        for fd in self._ends:
            os.close(fd)


class MirrorPipe(NodePipe):
    """A pipe that stands in for a mirror. ``written`` returns the events that were written to it."""

    def __init__(self, state: State) -> None:
        super().__init__(state)
        self._out, self.fd = self.fd, self._in

    def written(self) -> list[tuple[int, int, int]]:
        try:
            data = os.read(self._out, 1 << 16)
        except BlockingIOError:
            return []
        return [event[2:] for event in EVENT.iter_unpack(data)]
