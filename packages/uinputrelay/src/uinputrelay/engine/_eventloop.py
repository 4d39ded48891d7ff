"""The engine's event loop: waits for udev, other threads and timers."""

from __future__ import annotations

import logging
import os
import select
import time
from collections.abc import Callable

_log = logging.getLogger(__name__)

RESYNC = 60.0  # s, the longest time between two calls of ``reconcile``
LOOK = 2.0  # s between two calls of ``on_look``; each takes as long as forwarding 90 events
RETRY = 0.1  # s, the first delay after a failure
LONGEST_PAUSE = 2.0  # s after repeated exceptions; forwarding threads go on meanwhile
IMMEDIATELY = float("-inf")  # as a delay for ``schedule``: at the end of the current or next step
NEVER = float("inf")

Handler = Callable[[], object]


class EventLoop:
    """Calls a handler for each readable descriptor, and ``reconcile`` when it is due.

    ``on_look`` is called every two seconds with the present time, while ``set_looking`` says so.
    ``on_wake`` is called after ``wake``. Only ``wake`` and ``stop`` may be called from other
    threads.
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

    def set_looking(self, is_looking: bool) -> None:
        """Start, continue or end the calls of ``on_look``."""
        self._look_due = min(self._look_due, self._clock() + LOOK) if is_looking else NEVER

    def schedule(self, delay: float) -> None:
        """Call ``reconcile`` in ``delay`` seconds at the latest."""
        self._reconcile_due = min(self._reconcile_due, self._clock() + delay)

    def restart_timer(self) -> None:
        """Restart the time until the next ``reconcile``; called at the beginning of each."""
        self._reconcile_due = self._clock() + RESYNC

    def step(self, timeout: float = 0) -> None:
        """Wait up to ``timeout`` seconds for something to happen, and do what is due."""
        until_due = min(self._reconcile_due, self._look_due) - self._clock()
        for fd, _ in self._epoll.poll(max(0, min(timeout, until_due)), len(self._handlers)):
            self._handlers[fd]()
        now = self._clock()
        if self._look_due <= now:
            self._look_due = now + LOOK
            self._on_look(now)
        if self._reconcile_due <= now:
            self._reconcile()

    def run(self) -> None:
        """Step until ``stop``. After an exception the loop continues, with a back-off.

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
