"""Calls for a claim run in order; retries wait for running work; cancelled callers do not stop it."""

from __future__ import annotations

import asyncio

import pytest
from draplugin.driver._claimqueue import ClaimQueue, ShuttingDown

pytestmark = pytest.mark.looptime


class Worker:
    """Work that takes a second and logs when it starts and ends."""

    def __init__(self) -> None:
        self.log: list[str] = []

    async def work(self, name: str) -> str:
        self.log.append(f"{name} starts")
        await asyncio.sleep(1)
        self.log.append(f"{name} ends")
        return name


async def test_a_retry_waits_for_the_running_work() -> None:
    queue, worker = ClaimQueue(), Worker()
    results = await asyncio.gather(
        *(queue.run("u", "prepare", lambda: worker.work("p")) for _ in range(3))
    )
    assert results == ["p", "p", "p"]
    assert worker.log == ["p starts", "p ends"]


async def test_work_continues_after_its_caller_is_cancelled() -> None:
    queue, worker = ClaimQueue(), Worker()
    with pytest.raises(TimeoutError):
        async with asyncio.timeout(0.5):
            await queue.run("u", "prepare", lambda: worker.work("p"))
    assert await queue.run("u", "prepare", lambda: worker.work("again")) == "p"
    assert worker.log == ["p starts", "p ends"]


async def test_prepare_and_unprepare_of_one_claim_run_in_order() -> None:
    queue, worker = ClaimQueue(), Worker()
    await asyncio.gather(
        queue.run("u", "prepare", lambda: worker.work("p")),
        queue.run("u", "unprepare", lambda: worker.work("u")),
        queue.run("u", "prepare", lambda: worker.work("p2")),
    )
    assert worker.log == ["p starts", "p ends", "u starts", "u ends", "p2 starts", "p2 ends"]


async def test_other_work_runs_in_order_and_is_always_started() -> None:
    queue, worker = ClaimQueue(), Worker()
    await asyncio.gather(
        queue.run("u", "prepare", lambda: worker.work("p")),
        queue.run("u", None, lambda: worker.work("update 1")),
        queue.run("u", None, lambda: worker.work("update 2")),
    )
    assert worker.log[::2] == ["p starts", "update 1 starts", "update 2 starts"]
    assert worker.log[1::2] == ["p ends", "update 1 ends", "update 2 ends"]


async def test_a_retry_finds_its_call_behind_other_work() -> None:
    """Otherwise a prepare that takes longer than the kubelet's deadline would never succeed."""
    queue, worker = ClaimQueue(), Worker()
    results = await asyncio.gather(
        queue.run("u", "prepare", lambda: worker.work("p")),
        queue.run("u", None, lambda: worker.work("update")),
        queue.run("u", "prepare", lambda: worker.work("p2")),
    )
    assert list(results) == ["p", "update", "p"]


async def test_different_claims_run_concurrently() -> None:
    queue, worker = ClaimQueue(), Worker()
    await asyncio.gather(
        queue.run("a", "prepare", lambda: worker.work("a")),
        queue.run("b", "prepare", lambda: worker.work("b")),
    )
    assert worker.log == ["a starts", "b starts", "a ends", "b ends"]


async def test_finished_work_is_not_reused() -> None:
    queue, worker = ClaimQueue(), Worker()
    await queue.run("u", "prepare", lambda: worker.work("p"))
    assert not queue.busy("u")
    await queue.run("u", "prepare", lambda: worker.work("p2"))
    assert worker.log[-1] == "p2 ends"


async def test_a_failure_reaches_all_callers_and_the_next_work_runs() -> None:
    queue, worker = ClaimQueue(), Worker()

    async def fail() -> str:
        await asyncio.sleep(1)
        raise ValueError("broken")

    results = await asyncio.gather(
        queue.run("u", "prepare", fail),
        queue.run("u", "prepare", fail),
        queue.run("u", "unprepare", lambda: worker.work("u")),
        return_exceptions=True,
    )
    assert [str(result) for result in results] == ["broken", "broken", "u"]


async def test_stop_cancels_work_after_the_grace_period() -> None:
    queue, worker = ClaimQueue(), Worker()
    loop = asyncio.get_running_loop()
    short = asyncio.ensure_future(queue.run("a", "prepare", lambda: worker.work("a")))
    long = asyncio.ensure_future(queue.run("b", "prepare", lambda: asyncio.sleep(100)))
    await asyncio.sleep(0)
    started = loop.time()
    await queue.stop(5)
    assert loop.time() - started == pytest.approx(5)
    assert await short == "a"
    with pytest.raises(ShuttingDown):
        await long
    with pytest.raises(ShuttingDown):
        await queue.run("c", "prepare", lambda: worker.work("c"))
    queue.start()
    assert await queue.run("c", "prepare", lambda: worker.work("c")) == "c"
