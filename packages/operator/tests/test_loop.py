"""When the loop runs, and that a failure does not end it."""

from __future__ import annotations

import asyncio
from collections.abc import Callable
from contextlib import nullcontext
from itertools import pairwise
from types import SimpleNamespace
from typing import Any

import pytest
from bluetooth_operator.act.plan_dispatcher import PlanDispatcher
from bluetooth_operator.act.services import supervise
from bluetooth_operator.loop import SETTLE, Loop
from bluetooth_operator.plan.plan import Plan, plan
from uinputrelay import DesiredState

pytestmark = [pytest.mark.looptime, pytest.mark.asyncio]


class Passes:
    """A loop whose passes are recorded by the time at which they were made."""

    def __init__(self, world: Callable[[float], Any], due: float | None = None) -> None:
        clock = asyncio.get_running_loop()
        self.times: list[float] = []
        self.plans: list[Plan] = []

        def observe() -> Any:
            self.times.append(round(clock.time(), 2))
            return world(clock.time())

        def act(decided: Plan) -> float | None:
            self.plans.append(decided)
            return due

        self.loop = Loop(observe, act, nullcontext, plan)

    async def run(self, until: float, *woken_at: float) -> list[float]:
        clock = asyncio.get_running_loop()
        for at in woken_at:
            clock.call_at(at, self.loop.wake)
        task = asyncio.create_task(self.loop.run())
        await asyncio.sleep(until)
        task.cancel()
        await asyncio.wait({task})
        return self.times


async def test_everything_is_derived_again_every_minute(build: Any) -> None:
    passes = Passes(lambda _: build.world())
    assert await passes.run(130) == [0, 60, 120]
    assert passes.plans == [plan(build.world())] * 3


async def test_a_burst_of_changes_is_one_pass(build: Any) -> None:
    passes = Passes(lambda _: build.world())
    assert await passes.run(50, 10.0, 10.01, 10.04, 20.0) == [0, 10.05, 20.05]


async def test_a_pass_is_made_when_a_delayed_publication_is_due(build: Any) -> None:
    assert await Passes(lambda _: build.world(), due=1.5).run(4) == [0, 1.5, 3.0]


async def test_a_pass_is_made_when_a_window_closes(build: Any) -> None:
    request = build.request_object(phase="Open", windowClosesAt="2027-01-15T08:00:07Z")

    def world(now: float) -> Any:
        at = build.world(cluster=build.cluster(requests=[request]))
        return build.at(at, build.now + now)

    assert (await Passes(world).run(7.5))[:2] == [0, 7.05]


async def test_a_time_that_has_passed_makes_no_pass(build: Any) -> None:
    passed = {"phase": "Open", "windowClosesAt": "2027-01-15T07:59:00Z"}
    elsewhere = build.request_object(adapter="11-22-33-44-55-66", **passed)
    world = build.world(cluster=build.cluster(requests=[elsewhere]))
    assert await Passes(lambda _: world).run(10) == [0]


async def test_a_pass_that_fails_is_logged_and_repeated(
    build: Any, caplog: pytest.LogCaptureFixture
) -> None:
    def world(now: float) -> Any:
        if now < 30:
            raise OSError("a source failed")
        return build.world()

    passes = Passes(world)
    assert await passes.run(70, 20.0) == [0, 20.05]
    assert "a source failed" in caplog.text


async def test_a_service_that_fails_or_ends_is_started_again(longest_waits) -> None:
    clock, starts = asyncio.get_running_loop(), []

    async def service() -> None:
        starts.append(clock.time())
        if len(starts) == 1:
            raise AttributeError("an unexpected answer")

    task = asyncio.create_task(supervise("a service", service))
    await asyncio.sleep(200)
    task.cancel()
    await asyncio.wait({task})
    assert starts == [0, 10, 30, 70, 130, 190]


async def test_passes_that_keep_failing_get_growing_pauses_although_changes_keep_coming(
    longest_waits,
) -> None:
    passes = []

    def observe():
        passes.append(asyncio.get_running_loop().time())
        loop.wake()
        raise KeyError

    loop = Loop(observe, lambda _: None, nullcontext, plan)
    task = asyncio.create_task(loop.run())
    await asyncio.sleep(20)
    task.cancel()
    await asyncio.wait({task})
    pauses = [round(later - earlier - SETTLE, 3) for earlier, later in pairwise(passes)]
    assert pauses == [0.1, 0.2, 0.4, 0.8, 1.6, 3.2, 5, 5]


class Parts:
    """Records what a Reconciler hands to its parts."""

    def __init__(self) -> None:
        self.received: list[tuple[str, Any]] = []
        self.dispatcher = PlanDispatcher(
            runner=self._part("submit", "actions"),
            windows=self._part("set_desired", "windows"),
            relay=self._part("apply", "relay"),
            slices=self._part("set_devices", "devices"),
            storage=self._part("apply", "storage"),
            events=self._part("set_problem", "problem"),
            le_commands=self._part("set_desired", "LE devices"),
        )

    def _part(self, method: str, name: str) -> Any:
        return SimpleNamespace(**{method: lambda value: self.received.append((name, value))})


async def test_each_part_of_a_plan_is_passed_to_the_component_that_applies_it(build: Any) -> None:
    decided, parts = plan(build.world(device=build.pad())), Parts()
    due = parts.dispatcher.apply(decided)
    assert due == 1.5
    await asyncio.sleep(1.5)
    assert parts.dispatcher.apply(decided) is None
    once = [
        ("windows", decided.windows),
        ("LE devices", decided.le_devices),
        ("actions", decided.actions),
        ("problem", None),
        ("relay", decided.relay),
        ("storage", decided.storage),
    ]
    assert parts.received == [*once, *once, ("devices", decided.devices)]


async def test_before_all_objects_are_listed_relay_and_slice_do_not_change() -> None:
    parts = Parts()
    assert parts.dispatcher.apply(Plan()) is None
    assert parts.received == [
        ("windows", ()),
        ("LE devices", frozenset()),
        ("actions", ()),
        ("problem", None),
    ]
    parts.dispatcher.apply(Plan(relay=DesiredState()))
    assert parts.received[-1] == ("relay", DesiredState())
