"""Limits the concurrent writes of a plan, so that one connection to the API server stays free.

A plan can contain several writes for each device. In the client's own queue, the requests for the
Lease, the ResourceSlice and the claim of a starting pod would wait for all of these writes, and the
renewal of the Lease would time out on a slow node.
"""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager

from draplugin.kube import MAX_CONNECTIONS, Unavailable

from ...plan.actions import Action, ApiCall, IfAbandoned, MarkClaim

# A write waits at most as long as a request may take. After that, a newer plan decides whether the
# write is still needed.
LONGEST_WAIT = 30.0  # seconds


def _is_limited(action: Action) -> bool:
    # `MarkClaim` does not wait. It must not be written later than the ResourceSlice, whose taints
    # begin the eviction.
    return isinstance(action, ApiCall | IfAbandoned) and not isinstance(action, MarkClaim)


class WriteLimiter:
    """Limits how many actions write to the API server at once, so that one connection stays free.

    Writes begin in the order of their arrival. Other actions do not wait.
    """

    def __init__(self) -> None:
        self._free = asyncio.Semaphore(MAX_CONNECTIONS - 1)

    @asynccontextmanager
    async def of(self, action: Action) -> AsyncIterator[None]:
        """Wait until the action may write to the API server, and count it while the block runs.

        An action that is not an API call enters at once, and so does `MarkClaim`, which must not be
        delayed. Raises Unavailable if the wait takes longer than `LONGEST_WAIT`.
        """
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
