"""The thread that serves one filtered hidraw device.

It copies the gamepad's input reports to the device, answers the requests of programs, and sets
their effects on the gamepad. ``_filter`` decides about the content.
"""

from __future__ import annotations

import logging
import os
import select
import struct
import threading
import time
from collections.abc import Callable, Mapping
from contextlib import closing, suppress

from ..inputs._addresses import HidDevice
from ..inputs._cable import is_on_usb
from ..kernel._ioctls import in_background
from . import _filter
from ._gamepad import Gamepad

_log = logging.getLogger(__name__)

WRITE_INTERVAL = 0.01  # s between two reports to the gamepad
# SDL removes a gamepad that stays silent, so the last report is repeated after this many seconds.
REPEAT_INTERVAL = 0.25
# The driver sets its own lights after it has registered the input nodes, at a time that sysfs does
# not show. So the effects are set at these seconds after a connection.
RESTORE_AT = (0.0, 0.5, 1.0, 2.0, 4.0, 8.0)
_NEVER = float("inf")
# include/uapi/linux/uhid.h
_OPEN, _CLOSE, _OUTPUT = 4, 5, 6
_GET_REPORT, _GET_REPLY, _INPUT2, _SET_REPORT, _SET_REPLY = 9, 10, 12, 13, 14
_FEATURE_REPORT = 0
_MAX_DATA = 4096
_INPUT_HEADER = struct.pack("<IH", _INPUT2, _filter.SIZE)
_EIO = 5


class HidrawMirror:
    """Serves the uhid device ``fd`` for the gamepad with this model and address, until ``stop``.

    ``memory`` is a file that outlives the process. It stores whether a program has the device open,
    and the effects. ``on_features`` is called from another thread with the feature reports of a
    gamepad for which ``follow`` got none.
    """

    def __init__(
        self,
        fd: int,
        memory: int,
        model: _filter.Model,
        address: str,
        on_features: Callable[[Mapping[int, bytes]], None],
    ) -> None:
        self._fd = fd
        self._memory = memory
        self._model = model
        self._address = address
        self._on_features = on_features
        stored = os.pread(memory, 1 + len(model.off), 0)
        self._is_open = stored[:1] == b"\x01"
        self._effects = _filter.without_motors(model, stored[1:])
        self._features: Mapping[int, bytes] = {}
        self._desired: HidDevice | None = None
        self._followed: HidDevice | None = None
        self._gamepad: Gamepad | None = None
        self._last_input = _filter.at_rest(model)
        self._repeat_at = 0.0
        self._written_at = -_NEVER
        self._write_at: list[float] = []
        self._is_stopped = False
        self._wakeup = os.eventfd(0, os.EFD_CLOEXEC)
        self._epoll = select.epoll()
        self._epoll.register(fd, select.EPOLLIN)
        self._epoll.register(self._wakeup, select.EPOLLIN)
        self._thread = threading.Thread(target=self._run, name="hidraw", daemon=True)
        self._thread.start()

    def follow(self, hid: HidDevice | None, features: Mapping[int, bytes]) -> None:
        """Use this HID device as the gamepad, or None while it sleeps. ``features`` are copies."""
        self._features = features
        self._desired = hid
        os.eventfd_write(self._wakeup, 1)

    def stop(self) -> None:
        """End the thread and stop the motors. The device and ``memory`` stay open."""
        self._is_stopped = True
        os.eventfd_write(self._wakeup, 1)
        self._thread.join()
        self._epoll.close()
        os.close(self._wakeup)

    def _run(self) -> None:
        while not self._is_stopped:
            try:
                self._step()
            except Exception:
                _log.exception("%s: unexpected error in the hidraw device", self._address)
                time.sleep(1)
        self._effects = _filter.without_motors(self._model, self._effects)
        self._write()
        self._disconnect()

    def _step(self) -> None:
        repeat_at = self._repeat_at if self._is_open else _NEVER
        write_at = max(min(self._write_at, default=_NEVER), self._written_at + WRITE_INTERVAL)
        due = min(repeat_at, write_at)
        for fd, _ in self._epoll.poll(None if due == _NEVER else max(due - time.monotonic(), 0), 3):
            if self._gamepad is not None and fd == self._gamepad.fd:
                self._copy_input(fd)
            elif fd == self._fd:
                self._handle(os.read(fd, 2 * _MAX_DATA))
            elif fd == self._wakeup:
                os.eventfd_read(fd)
                self._connect(self._desired)
        now = time.monotonic()
        if self._is_open and self._repeat_at <= now:
            self._send(self._last_input)
        if write_at <= now:
            self._write_at = [later for later in self._write_at if later > now]
            self._write()

    # From the gamepad to the programs

    def _copy_input(self, fd: int) -> None:
        try:
            report = _filter.input_report(self._model, os.read(fd, _MAX_DATA))
        except OSError:  # the gamepad has disconnected
            self._disconnect()
            return
        if report is not None:
            self._send(report)

    def _send(self, report: bytes) -> None:
        os.write(self._fd, _INPUT_HEADER + report)
        self._last_input = report
        self._repeat_at = time.monotonic() + REPEAT_INTERVAL

    def _connect(self, hid: HidDevice | None) -> None:
        if hid == self._followed and self._gamepad is not None:
            return
        if self._gamepad is not None and self._effects:
            # The gamepad can still be on, as when its cable may no longer be used.
            with suppress(OSError):
                self._gamepad.set_effects(self._model.off)
        self._disconnect()
        self._followed = hid
        if hid is None:
            return
        try:
            self._gamepad = gamepad = Gamepad(self._model, hid)
        except OSError as error:
            _log.info("%s: cannot open the gamepad's hidraw device: %s", self._address, error)
            return
        self._epoll.register(gamepad.fd, select.EPOLLIN)
        # The motors do not continue with what a program has set before or during a sleep.
        self._effects = _filter.without_motors(self._model, self._effects)
        self._write_at = [time.monotonic() + seconds for seconds in RESTORE_AT]
        # On USB, the feature reports have other numbers and layouts.
        if not self._features and not is_on_usb(hid):
            in_background(lambda: self._read_features(hid))

    def _read_features(self, hid: HidDevice) -> None:
        with suppress(OSError), closing(Gamepad(self._model, hid)) as gamepad:
            self._on_features(gamepad.features())

    def _disconnect(self) -> None:
        gamepad = self._gamepad
        self._gamepad = None
        if gamepad is not None:
            self._epoll.unregister(gamepad.fd)
            gamepad.close()
            # A relay that ends leaves the buttons as they are, for the next relay.
            if not self._is_stopped:
                self._send(_filter.at_rest(self._model, self._last_input))

    # From the programs to the gamepad

    def _handle(self, event: bytes) -> None:
        kind, request, number, report_type = struct.unpack_from("<IIBB", event)
        if kind == _GET_REPORT:
            report = b""
            if report_type == _FEATURE_REPORT:
                report = _filter.feature_report(self._model, number, self._features, self._address)
            header = struct.pack("<IIHH", _GET_REPLY, request, 0 if report else _EIO, len(report))
            os.write(self._fd, header + report)
        elif kind == _SET_REPORT:
            os.write(self._fd, struct.pack("<IIH", _SET_REPLY, request, _EIO))
        elif kind == _OUTPUT:
            (size,) = struct.unpack_from("<H", event, 4 + _MAX_DATA)
            self._set(_filter.with_report(self._model, self._effects, event[4 : 4 + size]))
        elif kind in (_OPEN, _CLOSE):
            self._is_open = kind == _OPEN
            self._repeat_at = 0.0
            # A game that has crashed must not leave the motors running.
            self._set(self._effects if self._is_open else self._effects and self._model.off)

    def _set(self, effects: bytes) -> None:
        self._effects = effects
        os.pwrite(self._memory, bytes([self._is_open]) + effects, 0)
        if 0.0 not in self._write_at:
            self._write_at.append(0.0)

    def _write(self) -> None:
        self._written_at = time.monotonic()
        if self._gamepad is not None and self._effects:
            with suppress(OSError):  # the next read shows whether it has disconnected
                self._gamepad.set_effects(self._effects)
