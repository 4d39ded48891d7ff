"""Wait for a state that nothing announces: `wait_until`, and `until` in a coroutine.

Both call `look` until `accept` returns true for its value, and return that value. After `seconds`
they raise `error` with a text that has the `expected` state and the last value. What `look` raises
ends the wait at once.
"""

from __future__ import annotations

import asyncio
import inspect
import time
from collections.abc import Awaitable, Callable
from typing import TypeVar

from harness.vm import IN_GUEST

Value = TypeVar("Value")

# It only ends tests that hang. On the host that is before pytest does so, which knows no state.
_SECONDS = 60.0 if IN_GUEST else 30.0


class StateTimeoutError(AssertionError):
    """The expected state was not reached in time."""


def timed_out(expected: str, seconds: float, observed: object) -> str:
    """Return the text of the error."""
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
    end = time.monotonic() + seconds
    while not accept(value := look()):
        if time.monotonic() >= end:
            raise error(timed_out(expected, seconds, value))
        time.sleep(interval)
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
