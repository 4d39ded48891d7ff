"""Notice a program that uses its hidraw device to flood the kernel's log.

The kernel logs a line for each report that is too short or too long (drivers/hid/hidraw.c), and for
each one that does not fit into the queue of a uhid device (drivers/hid/uhid.c). It does not limit
their rate, and the relay never sees these reports. So the relay counts the lines in the log.
"""

from __future__ import annotations

import os
import re
from collections.abc import Callable, Collection
from contextlib import suppress

from .._handover.store import DescriptorStore

# A device may cause BURST lines at once, and RATE lines per second after that. A game causes some
# while the relay is slow. The rate is the kernel's own default for limited messages.
BURST = 300
RATE = 2.0
_KEPT = "kernel log"
_MAX_RECORD = 8192  # bytes
# Documentation/ABI/testing/dev-kmsg. The kernel escapes line breaks in the text of a message.
_DEVICE = re.compile(rb"\n DEVICE=\+hid:(\S+)")


def open_log_early(store: DescriptorStore) -> None:
    """Open the kernel's log for ``KernelLog``, if possible. Most hosts require CAP_SYSLOG."""
    with suppress(OSError):
        store.open_early(_KEPT, lambda: os.open("/dev/kmsg", os.O_RDONLY | os.O_NONBLOCK))


class KernelLog:
    """Counts the lines about each HID device in /dev/kmsg. ``fd`` is None without that file."""

    def __init__(self, store: DescriptorStore, clock: Callable[[], float]) -> None:
        self._clock = clock
        # For each device, the time at which its lines so far are paid off at RATE.
        self._paid_at: dict[str, float] = {}
        open_log_early(store)
        kept = store.take(_KEPT)
        self.fd = None if kept is None else kept.fd

    def flooding(self, devices: Collection[str]) -> str | None:
        """Read new lines, and return the name of one of ``devices`` that has caused too many."""
        now = self._clock()
        self._paid_at = {name: max(self._paid_at.get(name, now), now) for name in devices}
        for _ in range(2 * BURST):
            try:
                found = _DEVICE.search(os.read(self.fd or -1, _MAX_RECORD))
            except BlockingIOError:
                break
            except BrokenPipeError:  # lines were overwritten before they were read
                continue
            if found and (name := found[1].decode(errors="replace")) in self._paid_at:
                self._paid_at[name] += 1 / RATE
                if self._paid_at[name] - now > BURST / RATE:
                    return name
        return None
