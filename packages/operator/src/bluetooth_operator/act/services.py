"""Keeps the operator's background services running, by restarting a service that fails."""

from __future__ import annotations

import asyncio
import logging
from collections.abc import Awaitable, Callable

from draplugin.kube import Backoff

_log = logging.getLogger(__name__)

RESTART_AFTER = 5.0  # seconds
LONGEST_WAIT = 60.0  # seconds


async def supervise(name: str, service: Callable[[], Awaitable[None]]) -> None:
    """Run a service until cancelled, and start it again with a back-off if it ends or raises.

    Without its services the operator would stop serving every controller of the node.
    """
    loop = asyncio.get_running_loop()
    backoff = Backoff(RESTART_AFTER, LONGEST_WAIT)
    while True:
        started = loop.time()
        try:
            await service()
        except Exception:
            _log.exception("%s failed; restarting it", name)
        if loop.time() - started > LONGEST_WAIT:
            backoff.reset()
        await asyncio.sleep(backoff.next())
