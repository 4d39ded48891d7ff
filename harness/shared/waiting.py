"""Poll for a state that no event announces, with `wait_until` or with the coroutine `until`.

Both call `look` until `accept` returns true for its value, and return that value. After `seconds`
they raise `error` with a text that contains the `expected` state and the last value. An exception
from `look` ends the wait at once.
"""

from __future__ import annotations

import asyncio
import inspect
import os
import time
from collections.abc import Awaitable, Callable
from typing import TypeVar

Value = TypeVar("Value")

# The default timeout only serves to end tests that hang. On the host it expires before pytest's
# timeout, whose message could not name the observed state.
_SECONDS = 60.0 if os.environ.get("LAB_GUEST") == "1" else 30.0
_LONGEST_PAUSE = 0.5


class StateTimeoutError(AssertionError):
    """The expected state was not reached in time."""


def timed_out(expected: str, seconds: float, observed: object) -> str:
    """Return the message for a wait that timed out, with the expected and the observed state."""
    return f"expected: {expected} within {seconds:.0f} s\nobserved: {observed}"


def wait_until(
    look: Callable[[], Value],
    expected: str = "the condition",
    *,
    accept: Callable[[Value], object] = bool,
    seconds: float = _SECONDS,
    interval: float = 0.05,
    error: Callable[[str], BaseException] = StateTimeoutError,
) -> Value:
    start = time.monotonic()
    while not accept(value := look()):
        waited = time.monotonic() - start
        if waited >= seconds:
            raise error(timed_out(expected, seconds, value))
        # Each look costs processor time, so a long wait looks less often. That prolongs the wait
        # by at most a twentieth.
        time.sleep(max(interval, min(waited / 20, _LONGEST_PAUSE)))
    return value


async def until(
    look: Callable[[], Awaitable[Value]] | Callable[[], Value],
    expected: str = "the condition",
    *,
    accept: Callable[[Value], object] = bool,
    seconds: float = _SECONDS,
    interval: float = 0.02,
    error: Callable[[str], BaseException] = StateTimeoutError,
) -> Value:
    now = asyncio.get_running_loop().time  # some tests run in simulated time
    end = now() + seconds
    while True:
        result = look()
        value = await result if inspect.isawaitable(result) else result
        if accept(value):
            return value
        if now() >= end:
            raise error(timed_out(expected, seconds, value))
        await asyncio.sleep(interval)
