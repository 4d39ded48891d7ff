"""The transport between the kernel and a virtual radio, which a test can slow down or block."""

from __future__ import annotations

import re
import time
from collections import deque
from collections.abc import Callable
from itertools import cycle

_RESET = bytes.fromhex("01030c")
_READ_VERSION = bytes.fromhex("010110")
# What the kernel makes of a line without framing: an unknown event, and sound and data for unknown
# connections. The log in issue 47 of custom-components/ble_monitor shows all three.
_GARBAGE = tuple(map(bytes.fromhex, ("04 7f 02 0000", "03 6a5e 02 0000", "02 0820 0200 0000")))
_EVENT = b"\x04"
_CONNECTION_COMPLETE = b"\x04\x03"
# L2CAP Connection Requests for HID's control and interrupt channels (Core, Vol 3 Part A 4.2).
_HID_REQUEST = re.compile(rb"\x02.{6}\x01\x00\x02.{3}\x11\x00", re.DOTALL)
_INTERRUPT_REQUEST = re.compile(rb"\x02.{6}\x01\x00\x02.{3}\x13\x00", re.DOTALL)

# The events that a device's request for a channel overtakes on real radios, for `Line.late_event`.
# The answer to Read Encryption Key Size was 3 ms behind the request in the kernel's bug 220061.
KEY_SIZE = re.compile(rb"\x04\x0e..\x08\x14", re.DOTALL)
# USB carries events and data apart. Encryption Change was 1 ms behind in issue 96 of xpadneo.
ENCRYPTION = re.compile(rb"\x04\x08")


class Line:
    """A transport that passes HCI packets in both directions, and can delay or drop them.

    Attributes:
    - `is_hung`: while true, nothing passes until the kernel sends Reset, as on a serial line that
      has lost its framing. Like such a line, it then delivers a random packet every second.
    - `is_curable`: if false, Reset does not end a hang.
    - `ignored`: the opcodes of the commands that never reach the radio.
    - `delay`: the seconds for which each packet from the kernel is held back.
    - `late_event`: a pattern such as `KEY_SIZE`. An event that begins with it is held back until a
      request for HID has passed, or for `lateness` seconds. Only data overtakes it.
    - `interrupt_requests`: how often a device has asked for HID's interrupt channel.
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
        self.late_event: re.Pattern[bytes] | None = None
        self.lateness = 0.5
        self._late: deque[tuple[float, bytes]] = deque()
        self.interrupt_requests = 0
        self.resets = 0
        self.probes = 0

    @property
    def is_holding(self) -> bool:
        """Whether a late event has not reached the kernel yet."""
        return bool(self._late)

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
        if self.is_hung:
            return
        if _INTERRUPT_REQUEST.match(packet):
            self.interrupt_requests += 1
        if self.late_event and self.late_event.match(packet):
            self._late.append((time.monotonic() + self.lateness, packet))
        elif self._late and not self._overtakes(packet):
            self._late.append((0.0, packet))
        else:
            self._to_host(packet)
            while self._late and _HID_REQUEST.match(packet):
                self._to_host(self._late.popleft()[1])

    def _overtakes(self, packet: bytes) -> bool:
        """Return whether a packet passes the late events.

        Data waits for the report of a new link, because the kernel drops data of unknown links.
        """
        has_new_link = any(late.startswith(_CONNECTION_COMPLETE) for _, late in self._late)
        return not (packet.startswith(_EVENT) or has_new_link)

    def tick(self) -> None:
        """Pass on the packets whose delay has ended, and deliver the garbage of a hung line."""
        if self.is_hung and time.monotonic() >= self._garbage_at:
            self._garbage_at = time.monotonic() + 1
            self._to_host(next(self._garbage))
        while self._held and self._held[0][0] <= time.monotonic():
            self._to_radio(self._held.popleft()[1])
        while self._late and self._late[0][0] <= time.monotonic():
            self._to_host(self._late.popleft()[1])
