"""The engine's event loop: waits for udev, other threads and timers."""

from __future__ import annotations

import logging
import os
import select
import time
from collections.abc import Callable

_log = logging.getLogger("uinputrelay")

RESYNC = 60.0  # s, the longest time between two calls of ``reconcile``
# Seconds between two calls of ``on_look``. Each call takes as long as forwarding 90 events.
LOOK = 2.0
RETRY = 0.1  # s, the first delay after a failure
# The longest back-off after repeated exceptions, in seconds. The forwarding threads keep running.
LONGEST_PAUSE = 2.0
# A delay for ``schedule`` that means: reconcile at the end of the current or the next step.
IMMEDIATELY = float("-inf")
NEVER = float("inf")

Handler = Callable[[], object]


class EventLoop:
    """Calls a handler for each readable descriptor, and ``reconcile`` when it is due.

    ``on_look`` is a periodic callback: while ``set_looking`` has enabled it, the loop calls it
    every two seconds with the current time. ``on_wake`` is called after ``wake``. Only ``wake`` and
    ``stop`` may be called from other threads.
    """

    def __init__(
        self,
        *,
        reconcile: Callable[[], None],
        on_wake: Callable[[], None],
        on_look: Callable[[float], None],
        clock: Callable[[], float] = time.monotonic,
    ) -> None:
        self._reconcile = reconcile
        self._on_wake = on_wake
        self._on_look = on_look
        self._clock = clock
        self._epoll = select.epoll()
        self._handlers: dict[int, Handler] = {}
        self._reconcile_due = clock()
        self._look_due = NEVER
        self._running = True
        self._wakeup = os.eventfd(0, os.EFD_NONBLOCK | os.EFD_CLOEXEC)
        self.watch(self._wakeup, self._handle_wakeup)

    def watch(self, fd: int, handler: Handler) -> None:
        """Call ``handler`` whenever ``fd`` is readable."""
        self._handlers[fd] = handler
        self._epoll.register(fd, select.EPOLLIN)

    def unwatch(self, fd: int) -> None:
        """Stop calling the handler of ``fd``."""
        del self._handlers[fd]
        self._epoll.unregister(fd)

    def set_looking(self, is_looking: bool) -> None:
        """Enable or disable the periodic calls of ``on_look``. A running timer is not restarted."""
        self._look_due = min(self._look_due, self._clock() + LOOK) if is_looking else NEVER

    def schedule(self, delay: float) -> None:
        """Call ``reconcile`` in ``delay`` seconds at the latest."""
        self._reconcile_due = min(self._reconcile_due, self._clock() + delay)

    def restart_timer(self) -> None:
        """Schedule the next ``reconcile`` for RESYNC seconds from now, replacing an earlier time.

        The engine calls this at the beginning of each ``reconcile``.
        """
        self._reconcile_due = self._clock() + RESYNC

    def step(self, timeout: float = 0) -> None:
        """Run one iteration of the loop, waiting at most ``timeout`` seconds for a descriptor.

        The iteration calls the handlers of readable descriptors, and then ``on_look`` and
        ``reconcile`` if they are due.
        """
        until_due = min(self._reconcile_due, self._look_due) - self._clock()
        for fd, _ in self._epoll.poll(max(0, min(timeout, until_due)), len(self._handlers)):
            if fd in self._handlers:  # an earlier handler can have removed it
                self._handlers[fd]()
        now = self._clock()
        if self._look_due <= now:
            self._look_due = now + LOOK
            self._on_look(now)
        if self._reconcile_due <= now:
            self._reconcile()

    def run(self) -> None:
        """Call ``step`` until ``stop`` is called. After an exception, continue with a back-off.

        An exception that repeats the one before it is not logged again.
        """
        pause = RETRY
        logged = ""
        while self._running:
            try:
                self.step(NEVER)
            except Exception as error:
                if repr(error) != logged:
                    _log.exception("unexpected error; the relay continues")
                    logged = repr(error)
                time.sleep(pause)
                pause = min(2 * pause, LONGEST_PAUSE)
                self._reconcile_due = IMMEDIATELY
            else:
                pause = RETRY
                logged = ""

    def wake(self) -> None:
        """Make the loop call ``on_wake``."""
        os.eventfd_write(self._wakeup, 1)

    def _handle_wakeup(self) -> None:
        os.eventfd_read(self._wakeup)
        self._on_wake()

    def stop(self) -> None:
        """Make ``run`` return."""
        self._running = False
        self.wake()

    def close(self) -> None:
        """Close the loop's own descriptors."""
        self._epoll.close()
        os.close(self._wakeup)
