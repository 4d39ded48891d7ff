"""Carries out the steps that stop, start and restart programs, for one request at a time.

The steps go on in the background, so that a phone that locks its screen leaves nothing half done.
"""

from __future__ import annotations

import asyncio
import logging
from collections.abc import AsyncIterator, Mapping, Sequence
from dataclasses import replace

from aiohttp import web
from draplugin.kube import ApiError, Invalid, NotFound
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
from .states import Attempt, State

_STEP_TIMEOUT = 120.0  # seconds
_INTERVAL = 0.5  # seconds
_log = logging.getLogger(__name__)


class _StuckError(Exception):
    """Raised if a program does not release its controllers. The message is for the household."""


class Turns:
    """Changes the workloads of programs, and remembers the last attempt for each program."""

    def __init__(self, cluster: Cluster, programs: Programs) -> None:
        self._cluster = cluster
        self._programs = programs
        self._task: asyncio.Task[None] | None = None
        #: A handler holds this lock from reading the programs until it has called `begin`.
        self.deciding = asyncio.Lock()
        self._attempts = programs.attempts

    @property
    def current(self) -> Attempt | None:
        """The attempt whose steps are going on, if there is one."""
        return next((found for found in self._attempts.values() if found.is_busy), None)

    def attempts(self) -> Mapping[str, Attempt]:
        """Return the attempts by the key of their program."""
        return dict(self._attempts)

    async def begin(self, turn: Turn) -> None:
        """Carry out the first step, and go on in the background. Raises ApiError if that fails."""
        began_at = self._cluster.clock()
        attempt = Attempt(turn, self._way_back(turn))
        first = list(turn.moves[:1]) if not isinstance(turn.moves[0], Wait) else []
        for move in first:
            await self._change(move, began_at)
        # What became of an earlier attempt says nothing about a program that is closed on purpose.
        # And the household has moved on from steps that have failed.
        for key, earlier in list(self._attempts.items()):
            if earlier.failure or earlier.turn.workload in turn.stopped_others:
                del self._attempts[key]
        self._record(attempt)
        if rest := turn.moves[len(first) :]:
            self._task = asyncio.create_task(self._finish(attempt, rest, began_at))
        else:
            self._record(replace(attempt, ended_at=self._cluster.clock()))

    async def running(self, _: web.Application) -> AsyncIterator[None]:
        """Cancel the steps that are going on when the server stops. This is for `cleanup_ctx`.

        The next server shows the programs as stopped, and "Play" takes up the steps again.
        """
        yield
        if self._task is not None:
            self._task.cancel()

    def _record(self, attempt: Attempt) -> None:
        self._attempts[key_of(attempt.turn.workload)] = attempt
        self._cluster.notify()

    def _way_back(self, turn: Turn) -> tuple[str, ...]:
        """Return the programs that some steps replace, except those that have failed."""
        programs = self._programs.current()
        own = programs[key_of(turn.workload)]
        if not turn.replaced and own.state is not State.STOPPED:
            return own.status.way_back  # a restart or a second try keeps the way back
        keys = (key for key in map(key_of, turn.replaced) if key in programs)
        return tuple(key for key in keys if programs[key].state is not State.FAILED)

    async def _finish(self, attempt: Attempt, moves: Sequence[Move], began_at: float) -> None:
        turn = attempt.turn
        failure = ""
        try:
            for move in moves:
                await self._carry_out(move, began_at)
        except _StuckError as error:
            failure = str(error)
        except ApiError as error:
            _log.warning("%s was not started: %s", turn.workload, error)
            failure = "The cluster has refused a step, or has not answered."
        finally:
            if failure and Restart(turn.workload) in turn.moves:
                failure = f"{turn.workload.name} was not restarted. {failure}"
            self._record(replace(attempt, ended_at=self._cluster.clock(), failure=failure))

    async def _carry_out(self, move: Move, began_at: float) -> None:
        """Repeat a step until it is done or its time is over, even if the API server fails.

        Giving up at the first error would leave both programs stopped. Repeating does no harm.
        """
        end = self._cluster.clock() + _STEP_TIMEOUT
        while True:
            try:
                if not isinstance(move, Wait):
                    await self._change(move, began_at)
                    return
                if await self._is_over(move):
                    return
                if self._cluster.clock() >= end:
                    raise _StuckError("The other program has not closed within two minutes.")
            except ApiError as error:
                # An API server that is starting refuses requests until it has loaded the Roles.
                if isinstance(error, Invalid | NotFound) or self._cluster.clock() >= end:
                    raise
            await asyncio.sleep(_INTERVAL)

    async def _change(self, move: Move, began_at: float) -> None:
        match move:
            case Stop(workload):
                await self._programs.scale(workload, 0)
            case Start(workload, replicas):
                await self._programs.scale(workload, replicas)
            case Restart(workload):
                await self._programs.restart(workload, began_at)

    async def _is_over(self, wait: Wait) -> bool:
        """Return whether the stopped programs have released their controllers."""
        programs = await self._programs.read(is_fresh=True)
        objects = self._programs.objects()
        for workload in revived(objects, wait):
            raise _StuckError(f"Something has started {workload.name} again.")
        stopped = (programs[key] for key in map(key_of, wait.stopped) if key in programs)
        if not programs or not all(program.may_play for program in stopped):
            raise ApiError("the page may not read the programs or their claims at the moment")
        return not any(still_busy(objects, wait))


TURNS = web.AppKey("turns", Turns)
