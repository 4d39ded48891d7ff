"""A driver process that kills itself at a chosen point of a prepare or unprepare call.

test_kill.py runs this program. A point is each await at which the call is suspended, and each file
that it opens, renames or deletes. The program reads lines `<operation> <point> <root> <url>` from
stdin. For each line it forks a driver, prints its PID, waits until it is killed, and prints how it has
ended.
"""

from __future__ import annotations

import asyncio
import os
import signal
import sys
from collections.abc import Callable, Coroutine, Generator, Sequence
from functools import partial
from pathlib import Path
from typing import Any

from draplugin import Api, Claim, ClaimRef, NodeEnvironment, Plugin, Prepared, UndoLog, cdi
from draplugin.driver._claimservice import ClaimService
from draplugin.kube._transport import Transport

from .scripted import NoCredentials

DRIVER = "fortune.example.com"
FILE_EVENTS = frozenset({"open", "os.rename", "os.remove", "os.mkdir", "os.scandir"})


class PointCounter:
    """Counts points while it is active, and kills the process at the chosen one."""

    def __init__(self, point: int, root: Path) -> None:
        self.remaining = point
        self.root = str(root)
        self.active = False

    def count(self) -> None:
        if self.active:
            self.remaining -= 1
            if self.remaining < 0:
                os.kill(os.getpid(), signal.SIGKILL)

    def audit_hook(self, event: str, arguments: tuple[object, ...]) -> None:
        if self.active and event in FILE_EVENTS and str(arguments[0]).startswith(self.root):
            self.count()


class CountedCoroutine:
    """Runs a coroutine and counts each point at which it is suspended."""

    def __init__(self, counter: PointCounter, coroutine: Coroutine[Any, Any, Any]) -> None:
        self.counter, self.coroutine = counter, coroutine

    def __await__(self) -> Generator[Any, Any, Any]:
        self.counter.active = True
        resume: Callable[[], Any] = partial(self.coroutine.send, None)
        try:
            while True:
                self.counter.count()
                future = resume()
                try:
                    resume = partial(self.coroutine.send, (yield future))
                except BaseException as error:
                    resume = partial(self.coroutine.throw, error)
        except StopIteration as end:
            self.counter.count()
            return end.value
        finally:
            self.counter.active = False


class LockFileDriver:
    """A driver that creates a lock file for each claim, and finds it only through its undo log."""

    def __init__(self, locks: Path, undo: UndoLog) -> None:
        self.undo = undo
        self.locks = locks
        locks.mkdir(exist_ok=True)

    async def prepare(self, claim: Claim) -> Sequence[Prepared]:
        await asyncio.sleep(0)
        await self.undo.record(claim, "lock", claim.uid)
        (self.locks / claim.uid).write_text(claim.name)
        await asyncio.sleep(0)
        return [Prepared(a.device, a.pool, env={"LOCK": claim.uid}) for a in claim.allocations]

    async def unprepare(self, ref: ClaimRef) -> None:
        await asyncio.sleep(0)
        for name in self.undo.entries(ref).values():
            (self.locks / name).unlink(missing_ok=True)
        await asyncio.sleep(0)


def plugin(root: Path, url: str) -> Plugin:
    """Return the plugin of a LockFileDriver with its directories below `root`."""
    api = Api(Transport(NoCredentials(url)))
    store = cdi.Store(root / "cdi", f"{DRIVER}/cookie")
    environment = NodeEnvironment(api, "node-1", root)
    handler = LockFileDriver(root / "locks", UndoLog(environment, DRIVER))
    return Plugin(environment, DRIVER, handler, store, events=False, collect_orphans=False)


def count_points(operation: str, counter: PointCounter) -> None:
    """Count the points of all calls of one operation."""
    name = f"_{operation}"
    original = getattr(ClaimService, name)

    async def counted(self: ClaimService, ref: ClaimRef, **options: bool) -> Any:
        return await CountedCoroutine(counter, original(self, ref, **options))

    setattr(ClaimService, name, counted)
    sys.addaudithook(counter.audit_hook)


async def serve(root: Path, url: str) -> None:
    await plugin(root, url).start()
    await asyncio.Event().wait()


def main() -> None:
    """Fork a driver for each line from stdin."""
    for line in sys.stdin:
        operation, point, root, url = line.split()
        child = os.fork()
        if child == 0:
            count_points(operation, PointCounter(int(point), Path(root)))
            asyncio.run(serve(Path(root), url))
        print(child, flush=True)
        _, status = os.waitpid(child, 0)
        print("killed" if os.WIFSIGNALED(status) else "ended", flush=True)


if __name__ == "__main__":
    main()
