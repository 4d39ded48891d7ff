"""End a call as a kubelet does that has waited too long."""

from __future__ import annotations

import asyncio
from collections.abc import Coroutine, Sized
from typing import Any

from .shared.waiting import until


async def give_up(call: Coroutine[Any, Any, object], arrivals: Sized) -> None:
    """End a call after it has arrived. gRPC cancels its handler, as it does at a deadline.

    A short deadline can pass before the call arrives, if the machine is busy.
    """
    before = len(arrivals)
    calling = asyncio.create_task(call)
    await until(lambda: len(arrivals) > before)
    calling.cancel()
    await asyncio.wait([calling])
