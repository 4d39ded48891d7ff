"""The rate limit for writes of one object to the API server.

A gamepad can reconnect five times a second, and a device can change its name all the time. The
first BURST writes need not wait; after them, one write is allowed in each interval.
"""

from __future__ import annotations

from dataclasses import dataclass

BURST = 10  # writes without a wait
INTERVAL = 3.0  # seconds


@dataclass(slots=True)
class RateLimiter:
    """A rate limiter for the writes of one object: a burst, and then one write in each interval.

    All times are seconds of the same monotonic clock.
    """

    interval: float = INTERVAL
    _used_until: float = 0.0

    def next(self, now: float) -> float:
        """Return the earliest time at which the next write may start; `now` if it need not wait."""
        return max(now, self._used_until - (BURST - 1) * self.interval)

    def count(self, now: float) -> None:
        """Count a write that starts at `now` against the rate limit."""
        self._used_until = max(now, self._used_until) + self.interval
