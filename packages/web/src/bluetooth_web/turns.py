"""Carries out the steps that stop, start and restart programs, for one request at a time.

The steps go on in the background, so that a phone that locks its screen leaves nothing half done.
"""

from __future__ import annotations

import asyncio
import logging
from collections.abc import AsyncIterator, Sequence
from dataclasses import dataclass

from aiohttp import web
from draplugin.kube import ApiError
from kubectl_bluetooth.model.forecast.turn import (
    Move,
    Restart,
    Start,
    Stop,
    Turn,
    Wait,
    revived,
    still_busy,
)

from .cluster import Cluster
from .programs import Programs, key_of

_STOP_TIMEOUT = 120.0  # seconds
_INTERVAL = 0.5  # seconds
# After this time, the page says that a program has not started.
_PATIENCE = 60.0  # seconds
_log = logging.getLogger(__name__)


class _StuckError(Exception):
    """Raised if a program does not release its controllers. The message is for the household."""


@dataclass
class Attempt:
    """The last steps that the page has begun for a program."""

    turn: Turn
    # When the steps ended, in seconds since the epoch. None while they go on.
    ended_at: float | None = None
    # Why the steps have failed, for the household.
    failure: str = ""

    @property
    def replaced(self) -> list[str]:
        """The keys of the programs that had the controllers before, and so are the way back."""
        return [key_of(workload) for workload in self.turn.outcome.holders]

    def is_overdue(self, now: float) -> bool:
        """Return whether the program should have started by now."""
        return self.ended_at is not None and now - self.ended_at > _PATIENCE


class Turns:
    """Changes the workloads of programs, and remembers the last attempt for each program."""

    def __init__(self, cluster: Cluster, programs: Programs) -> None:
        self._cluster = cluster
        self._programs = programs
        self._task: asyncio.Task[None] | None = None
        #: A handler holds this lock from reading the programs until it has called `begin`.
        self.deciding = asyncio.Lock()
        #: The attempts by the key of their program.
        self.attempts: dict[str, Attempt] = {}

    @property
    def current(self) -> Attempt | None:
        """The attempt whose steps are going on, if there is one."""
        return next((found for found in self.attempts.values() if found.ended_at is None), None)

    async def begin(self, turn: Turn) -> None:
        """Carry out the first step, and go on in the background. Raises ApiError if that fails."""
        first = list(turn.moves[:1]) if not isinstance(turn.moves[0], Wait) else []
        await self._run(first)
        attempt = self.attempts[key_of(turn.workload)] = Attempt(turn)
        if rest := turn.moves[len(first) :]:
            self._task = asyncio.create_task(self._finish(attempt, rest))
        else:
            attempt.ended_at = self._cluster.clock()

    async def running(self, _: web.Application) -> AsyncIterator[None]:
        """Cancel the steps that are going on when the server stops. This is for `cleanup_ctx`."""
        yield
        if self._task is not None:
            self._task.cancel()

    async def _finish(self, attempt: Attempt, moves: Sequence[Move]) -> None:
        try:
            await self._run(moves)
        except _StuckError as error:
            attempt.failure = str(error)
        except ApiError as error:
            _log.warning("%s was not started: %s", attempt.turn.workload, error)
            attempt.failure = "The cluster has refused a step, or has not answered."
        finally:
            attempt.ended_at = self._cluster.clock()

    async def _run(self, moves: Sequence[Move]) -> None:
        for move in moves:
            match move:
                case Stop(workload):
                    await self._programs.scale(workload, 0)
                case Wait():
                    await self._wait(move)
                case Start(workload, replicas):
                    await self._programs.scale(workload, replicas)
                case Restart(workload):
                    await self._programs.restart(workload)

    async def _wait(self, wait: Wait) -> None:
        end = self._cluster.clock() + _STOP_TIMEOUT
        while True:
            await self._programs.read(is_fresh=True)
            objects = self._programs.objects()
            for workload in revived(objects, wait):
                raise _StuckError(f"Something has started {workload.name} again.")
            if not any(still_busy(objects, wait)):
                return
            if self._cluster.clock() >= end:
                raise _StuckError("The other program has not closed within two minutes.")
            await asyncio.sleep(_INTERVAL)


TURNS = web.AppKey("turns", Turns)
