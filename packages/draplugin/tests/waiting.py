"""Wait for a condition that another thread or process fulfils."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Coroutine, Sized
from typing import Any


async def until(condition: Callable[[], Any], seconds: float = 30.0) -> None:
    """Wait until the condition is true. Raises TimeoutError after the given time."""
    async with asyncio.timeout(seconds):
        while not condition():  # noqa: ASYNC110 - there is no event to wait for
            await asyncio.sleep(0.01)


async def give_up(call: Coroutine[Any, Any, object], arrivals: Sized) -> None:
    """End a call after it has arrived. gRPC cancels its handler, as it does at a deadline.

    A short deadline can pass before the call arrives, if the machine is busy.
    """
    before = len(arrivals)
    calling = asyncio.create_task(call)
    await until(lambda: len(arrivals) > before)
    calling.cancel()
    await asyncio.wait([calling])
