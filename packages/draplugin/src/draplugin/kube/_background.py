"""Work that runs in a task of its own."""

from __future__ import annotations

import asyncio
from abc import ABC, abstractmethod
from typing import Self


class BackgroundTask(ABC):
    """A base class whose `run()` method runs in a background task.

    Use an instance as an async context manager, or call `start()` and `stop()`.
    """

    _task: asyncio.Task[None] | None = None

    @abstractmethod
    async def run(self) -> None:
        """Work until cancelled."""

    def start(self) -> None:
        """Start in the background; do nothing if it is already running."""
        if self._task is None:
            name = type(self).__name__
            self._task = asyncio.get_running_loop().create_task(self.run(), name=name)

    async def stop(self) -> None:
        """Stop, and wait until the task has ended."""
        task = self._task
        self._task = None
        if task is not None:
            task.cancel()
            await asyncio.gather(task, return_exceptions=True)

    async def __aenter__(self) -> Self:
        self.start()
        return self

    async def __aexit__(self, *exc: object) -> None:
        await self.stop()
