"""The thread that answers one mirror's force feedback requests and drives the device's motors.

Every request succeeds, even while the device sleeps: it only changes the table of effects. The
thread never uses the mirror's evdev node and takes no lock, because a program that waits for an
answer blocks every other use of that node, even by the engine.
"""

from __future__ import annotations

import logging
import os
import select
import threading
import time
from contextlib import ExitStack
from math import inf

from inputid import codes

from .._inputs.discovery import InputNode
from .effects import SIZE, Effect, Effects

try:
    from . import motors, requests
except ModuleNotFoundError as missing:
    if missing.name != "evdev":
        raise
    IS_INSTALLED = False
else:
    IS_INSTALLED = True

NOT_INSTALLED = "rumble needs python-evdev, which is the extra uinputrelay[rumble]"

_log = logging.getLogger("uinputrelay")

# Seconds after which the thread checks for a request without an announcement. The event that
# announces a request can be lost: the kernel's ring buffer for 16 events is empty after an
# overflow, and an earlier relay may have read the event.
QUIET = 0.25
# The thread makes at most STEPS steps in PERIOD, so that a program cannot use up the relay's CPU
# time. That is enough to upload and play all effects in one period.
STEPS = 40
PERIOD = 0.02  # s


class Rumble:
    """A thread that answers the force feedback requests of a mirror and drives a device's motors.

    ``owner`` is the mirror's uinput descriptor. ``table`` is the descriptor of a file in which the
    uploaded effects are stored for a later relay; ``stop`` closes it.
    """

    def __init__(self, owner: int, table: int) -> None:
        """Start the thread. Raises OSError if the process lacks the resources."""
        self._table = table
        self._effects = Effects.from_bytes(os.pread(table, SIZE, 0))
        self._node: InputNode | None = None
        self._motors: motors.Motors | None = None
        self._answered = -inf
        self._is_stopped = False
        self._poll = select.poll()
        self._thread = threading.Thread(target=self._run, name="rumble", daemon=True)
        with ExitStack() as descriptors:
            descriptors.callback(os.close, table)
            self._owner = self._watch(os.dup(owner), descriptors)
            self._wakeup = self._watch(os.eventfd(0, os.EFD_CLOEXEC), descriptors)
            try:
                self._thread.start()
            except RuntimeError as error:
                raise OSError(str(error)) from None
            self._descriptors = descriptors.pop_all()

    def _watch(self, fd: int, descriptors: ExitStack) -> int:
        descriptors.callback(os.close, fd)
        self._poll.register(fd, select.POLLIN)
        return fd

    def drive(self, node: InputNode | None) -> None:
        """Send rumble to the motors of this input node, and stop the previous node's motors.

        With None, rumble reaches no device.
        """
        before = self._node
        self._node = node
        if _sysfs_path(node) != _sysfs_path(before):
            os.eventfd_write(self._wakeup, 1)

    def stop(self) -> None:
        """Stop the motors, and end the thread."""
        self._is_stopped = True
        os.eventfd_write(self._wakeup, 1)
        self._thread.join()
        self._descriptors.close()

    def _run(self) -> None:
        try:
            while True:
                end = time.monotonic() + PERIOD
                for _ in range(STEPS):
                    self._wait(self._step(time.monotonic()))
                    if self._is_stopped:
                        return
                time.sleep(max(end - time.monotonic(), 0))
        except OSError as error:  # ENODEV: the mirror was destroyed
            _log.warning("rumble has ended: %s", error)
        finally:
            self._use(None)

    def _step(self, now: float) -> float:
        """Handle the pending events and requests, and update the motors.

        Return the time at which the next step is due if no program sends anything before.
        """
        if self._read(now) or now >= self._answered + QUIET:
            requests.answer(self._owner, lambda number, effect: self._store(number, effect, now))
            self._answered = now
        self._use(self._node)
        due = self._answered + QUIET
        if self._motors is None:
            return due
        strengths, lasts = self._effects.strengths(now)
        return min(due, self._motors.follow(strengths, now), now + max(lasts, motors.PACE))

    def _wait(self, until: float) -> None:
        timeout = max(until - time.monotonic(), 0)
        if self._wakeup in dict(self._poll.poll(timeout * 1000)):
            os.eventfd_read(self._wakeup)

    def _read(self, now: float) -> bool:
        """Handle the queued events, and return whether one announces a request."""
        events = requests.read_events(self._owner)
        for event_type, code, value in events:
            if event_type == codes.EV_FF:
                self._effects.handle(code, value, now)
                if code == codes.FF_GAIN:
                    self._save()
        return any(event_type == requests.EV_UINPUT for event_type, _, _ in events)

    def _store(self, number: int, effect: Effect | None, now: float) -> None:
        # This discards the announcement of the request, if it is still queued. A second answer
        # could find the same request, and then end the next one without its effect.
        self._read(now)
        if effect is None:
            self._effects.erase(number)
        else:
            self._effects.upload(number, effect, now)
        self._save()

    def _save(self) -> None:
        os.pwrite(self._table, self._effects.to_bytes(), 0)

    def _use(self, node: InputNode | None) -> None:
        if _sysfs_path(node) != _sysfs_path(self._motors.node if self._motors else None):
            if self._motors is not None:
                self._motors.close()
            self._motors = motors.Motors(node) if node else None


def _sysfs_path(node: InputNode | None) -> str:
    return node.sysfs_path if node else ""
