"""The time of day, without its steps while a pairing window is open.

A Raspberry Pi has no real-time clock: its time of day can be wrong by years until the first answer
of a time server. That step must neither close a pairing window nor extend one.
"""

from __future__ import annotations

import time
from collections.abc import Callable


class Clock:
    """Seconds since the epoch; `time_of_day` can step, `steady` cannot."""

    def __init__(
        self,
        time_of_day: Callable[[], float] = time.time,
        steady: Callable[[], float] = time.monotonic,
    ) -> None:
        self._time_of_day = time_of_day
        self._steady = steady
        self._difference = time_of_day() - steady()

    def now(self, *, ignore_steps: bool) -> float:
        """The time now, in seconds since the epoch.

        With `ignore_steps`, the result leaves out all steps since the last call without it.
        """
        if not ignore_steps:
            self._difference = self._time_of_day() - self._steady()
        return self._steady() + self._difference
