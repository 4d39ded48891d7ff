"""Ends an asyncio task without losing a cancellation of the caller."""

from __future__ import annotations

import asyncio


async def cancel_and_wait(task: asyncio.Task[None]) -> None:
    """Cancel a task and wait for its end. If the task has failed instead, raise its exception."""
    task.cancel()
    # `await task` raises the same CancelledError whether the task or the caller was cancelled.
    # Suppressing it would let a cancelled caller run on, and its program would outlive SIGTERM.
    await asyncio.wait([task])
    if not task.cancelled():
        task.result()
