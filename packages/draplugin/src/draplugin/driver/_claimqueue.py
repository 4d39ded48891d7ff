"""Run everything that changes a claim in order, unaffected by the kubelet's deadlines.

The kubelet cancels a call after 45 s and retries it. grpc.aio then cancels the task of the call at
its current await, which would leave a device half prepared. The work therefore runs in a separate
task, for which the call and its retry wait. Different claims run concurrently.
"""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable
from contextlib import AbstractAsyncContextManager, nullcontext
from dataclasses import dataclass
from typing import Any, TypeVar

T = TypeVar("T")


class ShuttingDown(Exception):  # noqa: N818 - a state, not an error
    """The plugin is shutting down and accepts no calls; the kubelet retries."""

    def __init__(self) -> None:
        super().__init__("the driver is shutting down; retry when its next instance is registered")


@dataclass(frozen=True, slots=True)
class _Job:
    kind: str | None
    task: asyncio.Task[Any]


class ClaimQueue:
    """Runs the work for each claim in order, with a separate queue for each claim UID.

    Each piece of work runs in a task of its own, inside the context manager `lock`.
    """

    def __init__(self, lock: AbstractAsyncContextManager[None] | None = None) -> None:
        self._lock = lock or nullcontext()
        self._jobs: dict[str, list[_Job]] = {}
        self._stopped = False

    async def run(self, uid: str, kind: str | None, work: Callable[[], Awaitable[T]]) -> T:
        """Queue `work` for the claim and return its result.

        `kind` is the kubelet's call that the work serves, or None for other work, which is always
        started. If the claim's last call is of the same kind and has not finished, `work` is not
        queued, and the result of that call is returned. Cancelling the caller does not cancel the
        work. Raises ShuttingDown after `stop()`.
        """
        if self._stopped:
            raise ShuttingDown
        calls = [job for job in self._jobs.get(uid, ()) if job.kind and not job.task.done()]
        if kind is not None and calls and calls[-1].kind == kind:
            task = calls[-1].task
        else:
            task = self._queue(uid, kind, work)
        try:
            result: T = await asyncio.shield(task)
        except asyncio.CancelledError:
            caller = asyncio.current_task()
            if self._stopped and not (caller and caller.cancelling()):
                # The caller was not cancelled, so stop() has cancelled the work.
                raise ShuttingDown from None
            raise
        return result

    def _queue(
        self, uid: str, kind: str | None, work: Callable[[], Awaitable[Any]]
    ) -> asyncio.Task[Any]:
        jobs = self._jobs.setdefault(uid, [])
        previous = jobs[-1].task if jobs else None

        async def run_after_previous() -> Any:
            if previous is not None:
                await asyncio.wait([previous])
            async with self._lock:
                return await work()

        loop = asyncio.get_running_loop()
        task = loop.create_task(run_after_previous(), name=f"{kind or 'other work'} {uid}")
        job = _Job(kind, task)
        jobs.append(job)
        task.add_done_callback(lambda _: self._finished(uid, job))
        return task

    def _finished(self, uid: str, job: _Job) -> None:
        self._jobs[uid].remove(job)
        if not self._jobs[uid]:
            del self._jobs[uid]
        if not job.task.cancelled():
            # All callers may have been cancelled; asyncio logs exceptions that are never retrieved.
            job.task.exception()

    def busy(self, uid: str) -> bool:
        """Return whether work for the claim is running or queued."""
        return uid in self._jobs

    def start(self) -> None:
        """Accept work again after `stop()`."""
        self._stopped = False

    async def stop(self, grace: float) -> None:
        """Refuse new work, and cancel any work that has not finished after `grace` seconds."""
        self._stopped = True
        if tasks := self._tasks():
            await asyncio.wait(tasks, timeout=grace)
        for task in self._tasks():
            task.cancel()
        if tasks := self._tasks():
            await asyncio.wait(tasks)

    def _tasks(self) -> list[asyncio.Task[Any]]:
        return [job.task for jobs in self._jobs.values() for job in jobs]
