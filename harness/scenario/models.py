"""Steps for the tests of the emulated controller models: start one, and compare its events."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import AsyncIterator, Iterable
from contextlib import asynccontextmanager, closing
from typing import Any

from bluetooth_operator.kinds.resources import PERIPHERALS
from evdev import InputDevice, ecodes

from harness.bluetooth.controllers import Modelled
from harness.bluetooth.controllers.models import MODELS
from harness.bluetooth.sweep import Event, Recording, reports_of_sweep, sweep
from harness.scenario.scenario import ControllerModel, Scenario
from harness.scenario.stage import Stage
from harness.scenario.waiting import until

# After this many events the test waits for the pod to catch up. Otherwise the kernel would drop
# events from the pod's queue.
_AHEAD = 12
_TYPES = {"ABS": ecodes.EV_ABS, "KEY": ecodes.EV_KEY, "BTN": ecodes.EV_KEY}


@asynccontextmanager
async def on_stage(
    stage: Stage, name: str, nodes: int = 0, **settings: Any
) -> AsyncIterator[Scenario]:
    """Start the emulated model `name` as the only controller, unpaired, and yield its scenario.

    `nodes` is the number of device files that a pod gets, if that differs from the entry in
    `MODELS`.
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
    """Return the key and axis events that the pod from `steps.start_reader` has read."""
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
    """Operate each button and axis, and assert that the pod gets the input nodes' events.

    The Peripheral is shared with the node meanwhile, so that the test can read the input nodes too.
    """
    peripheral = await scenario.api.get(PERIPHERALS, scenario.name)
    if peripheral["status"].get("typesLetters"):
        await _compare_in_turn(scenario)
        return
    await scenario.api.patch(PERIPHERALS, scenario.name, {"spec": {"sharedWithNode": True}})
    with Recording(scenario.input_nodes()) as recording:
        await _press_until_shared(scenario, recording)
        before = len(events_in_pod(scenario))
        compared = 0
        recording.events.clear()

        async def both() -> tuple[object, object]:
            recording.read()
            return _by_node(events_in_pod(scenario)[before:]), _by_node(recording.events)

        async def compare() -> None:
            expected = "the same events in the pod and on the input nodes"
            await until(
                expected,
                both,
                lambda events: events[0] == events[1],
                logs=scenario.logs,
                seconds=30,
            )

        async for _ in sweep(modelled(scenario), recording):
            if len(recording.events) >= compared + _AHEAD:
                await compare()
                compared = len(recording.events)
        await compare()
        assert recording.silent() == set()
    await scenario.api.patch(PERIPHERALS, scenario.name, {"spec": {"sharedWithNode": False}})


async def _compare_in_turn(scenario: Scenario) -> None:
    """Operate each control for the node, and then again for the pod, and compare the events.

    A pod gets nothing from a device with letters while that is shared with the node.
    """
    controller = modelled(scenario)
    await scenario.api.patch(PERIPHERALS, scenario.name, {"spec": {"sharedWithNode": True}})
    await wait_until_shared(scenario)
    with Recording(scenario.input_nodes()) as recording:
        await tap_on_node(scenario, recording)
        recording.events.clear()
        totals = [len(recording.events) async for _ in sweep(controller, recording)]
        await tap_on_node(scenario, recording)
        assert recording.silent() == set()
    await scenario.api.patch(PERIPHERALS, scenario.name, {"spec": {"sharedWithNode": False}})
    await scenario.press()
    before = len(events_in_pod(scenario))

    async def count() -> int:
        return len(events_in_pod(scenario)) - before

    compared = 0
    for reports, total in zip(reports_of_sweep(controller), totals, strict=True):
        for report in reports:
            await controller.send(report)
        if total >= compared + _AHEAD:
            await until(f"{total} events", count, total.__le__, logs=scenario.logs, seconds=30)
            compared = total
    await controller.tap(scenario.model.button)

    async def in_pod() -> object:
        return _by_node(events_in_pod(scenario)[before:])

    on_node = _by_node(recording.events)
    expected = f"the events of the input nodes in the pod: {on_node}"
    await until(expected, in_pod, on_node.__eq__, logs=scenario.logs, seconds=30)


async def wait_until_shared(scenario: Scenario) -> None:
    """Wait until the relay has ended its grab of each input node, without pressing a button."""

    async def is_grabbed() -> bool:
        for path in scenario.input_nodes():
            with closing(InputDevice(path)) as node:
                try:
                    node.grab()
                except OSError:
                    return True
        return False

    await until("the relay has ended its grab", is_grabbed, False.__eq__, logs=scenario.logs)


async def tap_on_node(scenario: Scenario, recording: Recording) -> None:
    """Press and release the button, and wait until the input nodes have reported both."""
    code = ecodes.ecodes[scenario.model.button]
    before = len(recording.events)
    await scenario.controller.tap(scenario.model.button)
    while [event.value for event in recording.events[before:] if event.code == code][-2:] != [1, 0]:
        await recording.wait()


async def _press_until_shared(scenario: Scenario, recording: Recording) -> None:
    """Press the button until the input nodes report it, which shows that the relay's grab ended.

    The kernel reveals a grab only by withholding events from other readers.
    """

    async def is_shared() -> bool:
        await scenario.press()
        return bool(recording.read())

    await until("the relay has ended its grab", is_shared, bool, logs=scenario.logs)
    # Press once more, so that every input node gets a whole press and release without the grab.
    await scenario.press()
    recording.read()


def _by_node(events: Iterable[Event]) -> dict[str, list[tuple[int, int, int]]]:
    """Group events by the name of their input node, and keep their order within each group.

    A second mirror, whose name ends with " Keyboard", counts as the input node that it was split
    from. The typing keys of each input node form a group of their own.
    """
    nodes = defaultdict(list)
    for event in events:
        is_typing = event.type == ecodes.EV_KEY and event.code < ecodes.KEY_STOP
        name = event.node.removesuffix(" Keyboard")
        nodes[f"{name}, keys" if is_typing else name].append(event[1:])
    return nodes
