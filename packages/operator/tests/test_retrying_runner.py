"""When actions run, wait after a failure, and are not repeated."""

from __future__ import annotations

import asyncio
from collections import Counter
from itertools import pairwise

import pytest
from bluetooth_operator.act.retrying_runner import RetryingRunner
from bluetooth_operator.plan.actions import Action, SetTrusted
from bluezclient import Address
from draplugin.kube import Conflict, Unavailable

from .wiring import ignore

PAD = Address("A0:AB:51:33:B7:12")
OTHER = Address("A0:AB:51:33:B7:13")

pytestmark = [pytest.mark.looptime, pytest.mark.asyncio]


def trust(address: Address = PAD, value: bool = True) -> SetTrusted:
    return SetTrusted(PAD, address, value)


class RecordingActor:
    """Counts the executions, and fails for the given targets."""

    def __init__(self, *failing: Address) -> None:
        self.failing = set(failing)
        self.times: dict[str, list[float]] = {}

    async def __call__(self, action: Action) -> None:
        now = asyncio.get_running_loop().time()
        self.times.setdefault(action.target, []).append(round(now, 3))
        if isinstance(action, SetTrusted) and action.device in self.failing:
            raise OSError("no")


async def submit_every_half_second(runner: RetryingRunner, *actions: Action, until: float) -> None:
    loop = asyncio.get_running_loop()
    while loop.time() < until:
        runner.submit(actions)
        await asyncio.sleep(0.5)


async def test_a_failed_action_waits_longer_each_time_and_delays_no_other() -> None:
    handler = RecordingActor(PAD)
    runner = RetryingRunner(handler, ignore, ignore)
    await submit_every_half_second(runner, trust(PAD), trust(OTHER), until=16)
    assert handler.times[trust(PAD).target] == [0, 1, 3, 7, 15]
    assert handler.times[trust(OTHER).target] == [0, 2, 4, 6, 8, 10, 12, 14]


async def test_a_finished_action_is_not_repeated_before_the_watch_can_report_it() -> None:
    handler = RecordingActor()
    runner = RetryingRunner(handler, ignore, ignore)
    await submit_every_half_second(runner, trust(), until=1.9)
    assert handler.times == {trust().target: [0]}


async def test_a_different_action_on_the_same_target_runs_immediately() -> None:
    handler = RecordingActor()
    runner = RetryingRunner(handler, ignore, ignore)
    runner.submit([trust()])
    await asyncio.sleep(0.1)
    runner.submit([trust(value=False)])
    await asyncio.sleep(0.1)
    assert handler.times == {trust().target: [0, 0.1]}


async def test_a_failure_delays_every_other_action_on_the_same_target() -> None:
    handler = RecordingActor(PAD)
    runner = RetryingRunner(handler, ignore, ignore)
    runner.submit([trust()])
    await asyncio.sleep(0.5)
    runner.submit([trust(value=False)])
    await asyncio.sleep(1)
    runner.submit([trust(value=False)])
    await asyncio.sleep(0.1)
    assert handler.times == {trust().target: [0, 1.5]}


async def test_a_state_that_changes_all_the_time_is_written_every_three_seconds() -> None:
    """Such as that of a gamepad that reconnects five times a second; the first ten are immediate."""
    handler = RecordingActor()
    runner = RetryingRunner(handler, ignore, ignore)
    for number in range(300):
        runner.submit([trust(value=bool(number % 2))])
        await asyncio.sleep(0.1)
    times = handler.times[trust().target]
    assert times[:10] == [number / 10 for number in range(10)]
    assert [round(later - earlier) for earlier, later in pairwise(times[10:])] == [3] * 8


async def test_the_loop_is_woken_when_an_action_has_ended_and_when_it_may_be_retried() -> None:
    wakes: Counter[float] = Counter()
    loop = asyncio.get_running_loop()
    runner = RetryingRunner(
        RecordingActor(PAD), lambda: wakes.update([round(loop.time(), 3)]), ignore
    )
    runner.submit([trust()])
    await asyncio.sleep(5)
    assert wakes == {0: 1, 1.0: 1}


async def test_one_action_on_a_target_runs_at_a_time() -> None:
    running = 0
    most = 0

    async def slow(action: Action) -> None:
        nonlocal running, most
        running += 1
        most = max(most, running)
        await asyncio.sleep(3)
        running -= 1

    runner = RetryingRunner(slow, ignore, ignore)
    runner.submit([trust()])
    await asyncio.sleep(1)
    runner.submit([trust(value=False)])
    await runner.stop()
    assert most == 1


async def times_of(error: Exception, until: float, step: float) -> tuple[list[float], list[float]]:
    """When an action that always fails is executed, and when the objects are listed again."""
    loop, times, relists = asyncio.get_running_loop(), [], []

    async def execute(_: Action) -> None:
        times.append(loop.time())
        raise error

    runner = RetryingRunner(execute, lambda: None, lambda: relists.append(loop.time()))
    while loop.time() < until:
        runner.submit([trust()])
        await asyncio.sleep(step)
    return times, relists


async def test_an_action_that_fails_for_a_day_is_still_tried_once_a_minute() -> None:
    times, _ = await times_of(OSError("no"), 86400, 60)
    assert len(times) == 24 * 60


async def test_an_action_waits_as_long_as_the_server_asks() -> None:
    assert await times_of(Unavailable("429", retry_after=20), 50, 1) == ([0, 20, 40], [])


async def test_the_objects_are_listed_again_if_the_same_action_conflicts_twice() -> None:
    assert await times_of(Conflict("409"), 2, 1) == ([0, 1], [1])
