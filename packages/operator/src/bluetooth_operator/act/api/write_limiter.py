"""Lets the writes of a plan take turns, so that they leave one connection to the API server free.

A plan can have several writes for each device. In the client's own queue, the Lease, the slice and
the claim of a starting pod would wait for all of them, and the Lease would time out on a slow node.
"""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager

from draplugin.kube import Unavailable
from draplugin.kube.transport import MAX_CONNECTIONS

from ...plan.actions import Action, ApiCall, IfAbandoned, MarkClaim

# As long as a request may take. After that a newer plan decides whether the write is still needed.
LONGEST_WAIT = 30.0  # seconds


def _is_limited(action: Action) -> bool:
    # The slice must not overtake a mark, because its taints begin the eviction.
    return isinstance(action, ApiCall | IfAbandoned) and not isinstance(action, MarkClaim)


class WriteLimiter:
    """Writes begin in the order of their arrival; other actions do not wait."""

    def __init__(self) -> None:
        self._free = asyncio.Semaphore(MAX_CONNECTIONS - 1)

    @asynccontextmanager
    async def of(self, action: Action) -> AsyncIterator[None]:
        """Wait until the action may run. Raises Unavailable if that takes too long."""
        if not _is_limited(action):
            yield
            return
        try:
            async with asyncio.timeout(LONGEST_WAIT):
                await self._free.acquire()
        except TimeoutError:
            raise Unavailable("the API server has not yet answered earlier writes") from None
        try:
            yield
        finally:
            self._free.release()
