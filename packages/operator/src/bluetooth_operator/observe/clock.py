"""A wall clock that ignores jumps of the system time while a pairing window is open.

A Raspberry Pi has no real-time clock, so its system time can be wrong by years until a time server
first answers. The jump that follows must neither close a pairing window nor extend it.
"""

from __future__ import annotations

from collections.abc import Callable


class Clock:
    """A clock in seconds since the epoch that can ignore jumps of the system time.

    `time_of_day` returns the system time, which can jump. `steady` is a monotonic clock.
    """

    def __init__(
        self,
        time_of_day: Callable[[], float],
        steady: Callable[[], float],
    ) -> None:
        self._time_of_day = time_of_day
        self._steady = steady
        self._difference = time_of_day() - steady()

    def steady(self) -> float:
        """Return the seconds of the monotonic clock, for durations within this process."""
        return self._steady()

    def now(self, *, ignore_steps: bool) -> float:
        """Return the current time in seconds since the epoch.

        With `ignore_steps`, the result leaves out every jump of the system time since the last call
        without `ignore_steps`.
        """
        if not ignore_steps:
            self._difference = self._time_of_day() - self._steady()
        return self._steady() + self._difference
