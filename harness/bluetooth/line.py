"""The transport between the kernel and a virtual radio, which a test can slow down or block."""

from __future__ import annotations

import time
from collections import deque
from collections.abc import Callable
from itertools import cycle

_RESET = bytes.fromhex("01030c")
_READ_VERSION = bytes.fromhex("010110")
# What the kernel makes of a line without framing: an unknown event, and sound and data for unknown
# connections. The log in issue 47 of custom-components/ble_monitor shows all three.
_GARBAGE = tuple(map(bytes.fromhex, ("04 7f 02 0000", "03 6a5e 02 0000", "02 0820 0200 0000")))


class Line:
    """A transport that passes HCI packets in both directions, and can delay or drop them.

    Attributes:
    - `is_hung`: while true, nothing passes until the kernel sends Reset, as on a serial line that
      has lost its framing. Like such a line, it then delivers a random packet every second.
    - `is_curable`: if false, Reset does not end a hang.
    - `ignored`: the opcodes of the commands that never reach the radio.
    - `delay`: the seconds for which each packet from the kernel is held back.
    - `resets`: how often the kernel has sent Reset.
    - `probes`: how often the kernel has sent Read Local Version Information.
    """

    def __init__(self, to_radio: Callable[[bytes], None], to_host: Callable[[bytes], None]) -> None:
        self._to_radio = to_radio
        self._to_host = to_host
        self._held: deque[tuple[float, bytes]] = deque()
        self.is_hung = False
        self.is_curable = True
        self.ignored: set[int] = set()
        self._garbage = cycle(_GARBAGE)
        self._garbage_at = 0.0
        self.delay = 0.0
        self.resets = 0
        self.probes = 0

    def from_host(self, packet: bytes) -> None:
        """Queue a packet from the kernel for the radio, unless the line is hung."""
        if packet.startswith(_RESET):
            self.resets += 1
            self.is_hung = self.is_hung and not self.is_curable
        elif packet.startswith(_READ_VERSION):
            self.probes += 1
        is_ignored = packet[0] == 1 and int.from_bytes(packet[1:3], "little") in self.ignored
        if not (self.is_hung or is_ignored):
            self._held.append((time.monotonic() + self.delay, packet))
            self.tick()

    def from_radio(self, packet: bytes) -> None:
        """Pass a packet from the radio to the kernel, unless the line is hung."""
        if not self.is_hung:
            self._to_host(packet)

    def tick(self) -> None:
        """Pass on the packets whose delay has ended, and deliver the garbage of a hung line."""
        if self.is_hung and time.monotonic() >= self._garbage_at:
            self._garbage_at = time.monotonic() + 1
            self._to_host(next(self._garbage))
        while self._held and self._held[0][0] <= time.monotonic():
            self._to_radio(self._held.popleft()[1])
