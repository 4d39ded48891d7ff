"""The thread that connects one filtered hidraw device with its gamepad.

It copies the gamepad's input reports to the device, and sets the effects that ``requests.py`` has
collected on the gamepad. ``filter`` decides about the content.
"""

from __future__ import annotations

import logging
import os
import select
import struct
import sys
import threading
import time
from collections import Counter
from collections.abc import Callable, Mapping
from contextlib import closing, suppress
from functools import partial
from pathlib import Path

from .._inputs.addresses import HidDevice
from .._kernel.ioctls import in_background
from . import report_filter
from .gamepad import Gamepad
from .requests import Requests

_log = logging.getLogger("uinputrelay")

WRITE_INTERVAL = 0.01  # s between two reports to the gamepad
# SDL removes a gamepad that stays silent, so the last report is repeated after this many seconds.
REPEAT_INTERVAL = 0.25
# After it has opened the device, SDL waits only 16 ms for the first report (SDL_hidapi_ps5.c,
# InitDevice). So for _STARTING seconds, reports come as often as those of a real gamepad. A single
# report could be too early, because the kernel announces a program before it queues reports for it
# (drivers/hid/hidraw.c, hidraw_open).
_STARTING = 0.25
_REPEAT_INTERVAL_WHILE_STARTING = 0.004
# The driver sets its own lights after it has registered the input nodes, at a time that sysfs does
# not show. So the effects are set at these seconds after a connection.
RESTORE_AT = (0.0, 0.5, 1.0, 2.0, 4.0, 8.0)
# This thread needs Python's global lock three times for each report, and a DualSense sends up to
# 1,000 reports a second. By default, a busy thread keeps that lock for 5 ms.
_SWITCH_INTERVAL = 0.0005  # s
_RETRY = 1.0  # s after a failure
_NEVER = float("inf")
_INPUT_HEADER = struct.pack(
    "<IH", 12, report_filter.SIZE
)  # UHID_INPUT2 of include/uapi/linux/uhid.h


class HidrawMirror:
    """Serves the uhid device ``fd`` for the gamepad with this model and address, until ``stop``.

    ``Requests`` explains ``memory``. Other threads call ``on_features`` with the feature reports of
    each gamepad that connects, and ``on_gamepad`` with its descriptor, or None when that is closed.
    """

    def __init__(
        self,
        fd: int,
        memory: int,
        model: report_filter.Model,
        address: str,
        *,
        on_features: Callable[[Mapping[int, bytes]], None],
        on_gamepad: Callable[[int | None], None],
    ) -> None:
        sys.setswitchinterval(min(sys.getswitchinterval(), _SWITCH_INTERVAL))
        self._fd = fd
        self._model = model
        self._address = address
        self._on_features = on_features
        self._on_gamepad = on_gamepad
        self._desired: HidDevice | None = None
        self._is_told = False
        self._was_away = False
        self._gamepad: Gamepad | None = None
        # Empty until the gamepad has sent a report or is known to sleep. A made-up report would
        # release the buttons that a player holds while the relay restarts.
        self._last_input = b""
        self._sent_at = -_NEVER
        self._written_at = -_NEVER
        self._write_at: list[float] = []
        self._is_stopped = False
        self._wakeup = os.eventfd(0, os.EFD_CLOEXEC)
        self._epoll = select.epoll()
        self._epoll.register(self._wakeup, select.EPOLLIN)
        self._has_changed = threading.Event()
        self._requests = Requests(fd, memory, model, address, self._handle_change)
        self._thread = threading.Thread(target=self._run, name="hidraw", daemon=True)
        self._thread.start()

    def follow(self, hid: HidDevice | None, features: Mapping[int, bytes]) -> None:
        """Use this HID device as the gamepad, or None while it sleeps. ``features`` are copies."""
        self._requests.features = features
        self._desired = hid
        self._is_told = True
        os.eventfd_write(self._wakeup, 1)

    def stop(self, before: Callable[[], None] = lambda: None) -> None:
        """Call ``before``, end the threads, and stop the motors. Nothing else is closed."""
        self._is_stopped = True
        before()
        os.eventfd_write(self._wakeup, 1)
        self._thread.join()
        self._requests.stop()
        self._epoll.close()
        os.close(self._wakeup)

    def _handle_change(self) -> None:
        self._has_changed.set()
        os.eventfd_write(self._wakeup, 1)

    def _run(self) -> None:
        failures: Counter[str] = Counter()
        while not self._is_stopped:
            try:
                self._step()
            except OSError as error:
                if self._is_stopped:
                    break
                # One failure is normal while a gamepad disconnects.
                failures = Counter({str(error): failures[str(error)] + 1})
                if failures[str(error)] == 2:
                    _log.warning("%s: hidraw: %s; retrying", self._address, error)
                time.sleep(_RETRY)
                os.eventfd_write(self._wakeup, 1)
        self._requests.stop_motors()
        self._write(self._requests.effects)
        self._close_gamepad()

    def _step(self) -> None:
        repeat_at = self._repeat_at()
        write_at = max(min(self._write_at, default=_NEVER), self._written_at + WRITE_INTERVAL)
        due = min(repeat_at, write_at)
        for fd, _ in self._epoll.poll(None if due == _NEVER else max(due - time.monotonic(), 0), 2):
            if fd == self._wakeup:
                self._wake_up()
            elif self._gamepad is not None:
                self._copy_input(self._gamepad.fd)
        now = time.monotonic()
        if repeat_at <= now and self._repeat_at() <= now:
            self._send(self._last_input)
        if write_at <= now:
            self._write_at = [later for later in self._write_at if later > now]
            self._write(self._requests.effects)

    def _repeat_at(self) -> float:
        """Return the time at which the last input report has to be sent again."""
        if not (self._last_input and self._requests.is_open):
            return _NEVER
        if self._sent_at < self._requests.opened_at + _STARTING:
            return self._sent_at + _REPEAT_INTERVAL_WHILE_STARTING
        return self._sent_at + REPEAT_INTERVAL

    def _wake_up(self) -> None:
        os.eventfd_read(self._wakeup)
        if self._has_changed.is_set():
            self._has_changed.clear()
            self._write_at = sorted({0.0, *self._write_at})
        if self._is_told and not self._is_stopped:
            self._connect(self._desired)

    def _copy_input(self, fd: int) -> None:
        try:
            report = report_filter.input_report(self._model, os.read(fd, 2 * report_filter.SIZE))
        except BlockingIOError:
            return
        except OSError:  # the gamepad has disconnected
            self._connect(None)
            return
        if report is not None:
            self._send(report)

    def _send(self, report: bytes) -> None:
        os.write(self._fd, _INPUT_HEADER + report)
        self._last_input = report
        self._sent_at = time.monotonic()

    def _write(self, effects: bytes) -> None:
        self._written_at = time.monotonic()
        if self._gamepad is not None and effects:
            with suppress(OSError):  # the next read shows whether it has disconnected
                self._gamepad.set_effects(effects)

    def _connect(self, hid: HidDevice | None) -> None:
        """Change to this gamepad, or to none. Raises OSError if it exists but cannot be opened."""
        if self._gamepad is not None and self._gamepad.hid == hid:
            return
        if self._gamepad is not None or (hid is None and not self._last_input):
            # The gamepad can still be on, as when its cable may no longer be used.
            self._write(self._requests.effects and self._model.off)
            self._close_gamepad()
            self._send(report_filter.at_rest(self._model, self._last_input))
            self._was_away = True
        if hid is None or not Path(hid.sysfs_path).exists():
            return
        self._gamepad = Gamepad(self._model, hid)
        self._on_gamepad(self._gamepad.fd)
        self._epoll.register(self._gamepad.fd, select.EPOLLIN)
        # The motors do not continue with what a program has set before or during a sleep.
        if self._was_away:
            self._requests.stop_motors()
        self._write_at = [time.monotonic() + seconds for seconds in RESTORE_AT]
        in_background(partial(self._read_features, hid))

    def _read_features(self, hid: HidDevice) -> None:
        with suppress(OSError), closing(Gamepad(self._model, hid)) as gamepad:
            self._on_features(gamepad.features())

    def _close_gamepad(self) -> None:
        gamepad = self._gamepad
        self._gamepad = None
        if gamepad is not None:
            self._epoll.unregister(gamepad.fd)
            self._on_gamepad(None)
            gamepad.close()
