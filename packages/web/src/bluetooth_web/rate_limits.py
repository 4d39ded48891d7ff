"""Limits how many attempts to log in, and how many changes, the page accepts in a minute."""

from __future__ import annotations

from collections import deque
from dataclasses import dataclass, field

from aiohttp import web

from .pages import Refusal


@dataclass
class Limit:
    """A rate limiter that allows `per_key` events a minute for one key, and `total` for all."""

    per_key: int
    total: int
    _events: deque[tuple[float, str]] = field(default_factory=deque)

    def count(self, key: str, now: float) -> None:
        """Record an event for a key, or raise Refusal with status 429 if a limit is reached."""
        while self._events and not 0 <= now - self._events[0][0] < 60:
            self._events.popleft()
        own = sum(other == key for _, other in self._events)
        if own >= self.per_key or len(self._events) >= self.total:
            raise Refusal(429, "Too many attempts", "Wait a minute, and try again.")
        self._events.append((now, key))


# Limits the attempts to log in, by the client's IP address.
ATTEMPTS = web.AppKey("attempts", Limit)
# Limits the changes, by login.
WRITES = web.AppKey("writes", Limit)


def add_limits(app: web.Application) -> None:
    """Give the application its rate limiters for attempts to log in and for changes."""
    app[ATTEMPTS] = Limit(per_key=10, total=100)
    app[WRITES] = Limit(per_key=60, total=300)
