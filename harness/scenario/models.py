"""Steps for the tests of the emulated models: put one on the stage, and compare its events."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import AsyncIterator, Iterable
from contextlib import asynccontextmanager
from typing import Any

from bluetooth_operator.kinds.resources import PERIPHERALS
from evdev import ecodes

from harness.bluetooth.controllers import Modelled
from harness.bluetooth.controllers.models import MODELS
from harness.bluetooth.sweep import Event, Recording, sweep
from harness.scenario.scenario import ControllerModel, Scenario
from harness.scenario.stage import Stage
from harness.scenario.waiting import until

# The pod has to catch up after this many events, or the kernel would drop some of its queue.
_AHEAD = 12
_TYPES = {"ABS": ecodes.EV_ABS, "KEY": ecodes.EV_KEY, "BTN": ecodes.EV_KEY}


@asynccontextmanager
async def on_stage(
    stage: Stage, name: str, nodes: int = 0, **settings: Any
) -> AsyncIterator[Scenario]:
    """Yield the scenario of a model that is not paired. It is the only controller.

    nodes: how many a pod gets, if the kernel makes others than in the table.
    """
    model = MODELS[name]
    nodes = nodes or model.mirrors or model.input_nodes
    facts = ControllerModel(
        model.title, model.button[0], model.input_class, nodes, model.announces_keyboard
    )
    await stage.empty()
    async with Modelled(stage.logs, name, **settings) as controller:
        try:
            yield stage.scenario(controller, facts)
        finally:
            await stage.empty()


def modelled(scenario: Scenario) -> Modelled:
    """Return the controller of a scenario from `on_stage`."""
    assert isinstance(scenario.controller, Modelled)
    return scenario.controller


def events_in_pod(scenario: Scenario) -> list[Event]:
    """Return what the pod of `start_reader` has read of keys and axes."""
    lines = scenario.output()
    names = dict(line.split(" ", 2)[1:] for line in lines if line.startswith("reading "))
    printed = (line.split() for line in lines if line.startswith("/dev/"))
    events = (
        Event(names[path], _TYPES[code[:3]], ecodes.ecodes[code], int(value))
        for path, code, value in printed
        if code[:3] in _TYPES
    )
    return [event for event in events if event.counts]


async def compare_every_control(scenario: Scenario) -> None:
    """Use each button and axis. The pod has to read the same events as a reader of the input nodes.

    For that time the node's programs get the events too.
    """
    await scenario.api.patch(PERIPHERALS, scenario.name, {"spec": {"sharedWithNode": True}})
    with Recording(scenario.input_nodes()) as recording:
        await _wait_until_shared(scenario, recording)
        before = len(events_in_pod(scenario))
        compared = 0
        recording.events.clear()

        async def both() -> tuple[object, object]:
            recording.read()
            return _by_node(events_in_pod(scenario)[before:]), _by_node(recording.events)

        async def compare() -> None:
            expected = "the same events in the pod and on the input nodes"
            await until(expected, both, lambda e: e[0] == e[1], logs=scenario.logs, seconds=30)

        async for _ in sweep(modelled(scenario), recording):
            if len(recording.events) >= compared + _AHEAD:
                await compare()
                compared = len(recording.events)
        await compare()
        assert recording.silent() == set()
    await scenario.api.patch(PERIPHERALS, scenario.name, {"spec": {"sharedWithNode": False}})


async def _wait_until_shared(scenario: Scenario, recording: Recording) -> None:
    """The kernel shows a grab only by withholding events."""

    async def is_shared() -> bool:
        await scenario.press()
        return bool(recording.read())

    await until("the relay has ended its grab", is_shared, bool, logs=scenario.logs)
    await scenario.press()  # all of it after the grab, on each node
    recording.read()


def _by_node(events: Iterable[Event]) -> dict[str, list[tuple[int, int, int]]]:
    """Keep the order within each node. A second mirror counts as the node that it is a part of."""
    nodes = defaultdict(list)
    for event in events:
        is_typing = event.type == ecodes.EV_KEY and event.code < ecodes.KEY_STOP
        name = event.node.removesuffix(" Keyboard")
        nodes[f"{name}, keys" if is_typing else name].append(event[1:])
    return nodes
