"""The thread that answers the programs which use one filtered hidraw device.

A program that waits for an answer holds a lock that every other hidraw device of the host needs
(drivers/hid/hidraw.c, minors_rwsem). So this thread never uses a hidraw device and never waits for
another thread. It only changes the effects, which ``mirror.py`` sets on the gamepad.
"""

from __future__ import annotations

import os
import select
import struct
import threading
import time
from collections.abc import Callable, Mapping
from contextlib import suppress

from . import report_filter

# include/uapi/linux/uhid.h
_OPEN, _CLOSE, _OUTPUT = 4, 5, 6
_GET_REPORT, _GET_REPLY, _SET_REPORT, _SET_REPLY = 9, 10, 13, 14
_FEATURE_REPORT = 0
_MAX_DATA = 4096
_EIO = 5


class Requests:
    """Answers the events of the uhid device ``fd`` until ``stop``.

    ``is_open`` says whether a program has the device open, and ``effects`` are what programs have
    set. ``on_change`` is called after either was set. Both are stored in the file ``memory``, which
    outlives the process. ``features`` are the copies of the gamepad's feature reports.
    ``opened_at`` is the monotonic time at which a program has opened the unused device.
    """

    def __init__(
        self,
        fd: int,
        memory: int,
        model: report_filter.Model,
        address: str,
        on_change: Callable[[], None],
    ) -> None:
        self._fd = fd
        self._memory = memory
        self._model = model
        self._address = address
        self._on_change = on_change
        stored = os.pread(memory, 1 + len(model.off), 0)
        self.is_open = stored[:1] == b"\x01"
        self.opened_at = 0.0
        self.effects = report_filter.without_motors(model, stored[1:])
        self.features: Mapping[int, bytes] = {}
        self._changing = threading.Lock()
        self._end = os.eventfd(0, os.EFD_CLOEXEC)
        self._thread = threading.Thread(target=self._run, name="hidraw requests", daemon=True)
        self._thread.start()

    def stop_motors(self) -> None:
        """Remove the motors from the effects, so that they stay off until a program sets them."""
        with self._changing:
            self.effects = report_filter.without_motors(self._model, self.effects)

    def stop(self) -> None:
        """End the thread."""
        os.eventfd_write(self._end, 1)
        self._thread.join()
        os.close(self._end)

    def _run(self) -> None:
        poll = select.poll()
        poll.register(self._fd, select.POLLIN)
        poll.register(self._end, select.POLLIN)
        while self._end not in dict(poll.poll()):
            with suppress(OSError):  # the device is being destroyed
                self._handle(os.read(self._fd, 2 * _MAX_DATA))

    def _handle(self, event: bytes) -> None:
        kind, request, number, report_type = struct.unpack_from("<IIBB", event)
        if kind == _GET_REPORT:
            report = b""
            if report_type == _FEATURE_REPORT:
                report = report_filter.feature_report(
                    self._model, number, self.features, self._address
                )
            header = struct.pack("<IIHH", _GET_REPLY, request, 0 if report else _EIO, len(report))
            os.write(self._fd, header + report)
        elif kind == _SET_REPORT:
            os.write(self._fd, struct.pack("<IIH", _SET_REPLY, request, _EIO))
        elif kind in (_OUTPUT, _OPEN, _CLOSE):
            with self._changing:
                self._change(kind, event)
            os.pwrite(self._memory, bytes([self.is_open]) + self.effects, 0)
            self._on_change()

    def _change(self, kind: int, event: bytes) -> None:
        if kind == _OUTPUT:
            (size,) = struct.unpack_from("<H", event, 4 + _MAX_DATA)
            self.effects = report_filter.with_report(self._model, self.effects, event[4 : 4 + size])
            return
        if kind == _OPEN:
            self.opened_at = time.monotonic()
        self.is_open = kind == _OPEN
        if kind == _CLOSE and self.effects:
            # A game that has crashed must not leave the motors running. A script that sets a colour
            # and ends at once expects the colour to stay.
            self.effects = report_filter.only_lights(self._model, self.effects)
