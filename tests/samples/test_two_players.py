"""The sample `two-players` tells two emulated gamepads apart, in a container without udev."""

from __future__ import annotations

from collections.abc import AsyncIterator, Iterator
from pathlib import Path

import pytest
from uinputrelay import DesiredNode, DesiredPeripheral, DesiredState, Observed
from uinputrelay._client import Client

from harness.bluetooth.bluez import Bluetoothctl
from harness.bluetooth.controllers import DualSense, forkserver
from harness.bluetooth.radio import VirtualRadios
from harness.containers import sample
from harness.scenario.relay import running_relay
from harness.scenario.waiting import until

from .test_containers import log_has, pair

pytestmark = [pytest.mark.lab, pytest.mark.release("samples"), pytest.mark.timeout(900)]

# A DualSense has one input node each for the buttons, the motion sensors and the touchpad.
INPUT_NODES = 3


@pytest.fixture
def virtual_radios(logs: Path) -> Iterator[VirtualRadios]:
    """A radio for each gamepad, because a virtual radio can only connect one controller."""
    forkserver.start()
    with VirtualRadios(logs, count=2) as radios:
        yield radios


@pytest.fixture
async def relay(logs: Path) -> AsyncIterator[Client]:
    """A client of a relay that starts before the gamepads connect."""
    async with running_relay(logs) as client:
        yield client


async def forward_events(relay: Client, logs: Path) -> list[str]:
    """Forward all events of two connected gamepads, and return the paths of their mirrors."""

    async def read_observed() -> Observed:
        return relay.latest or Observed()

    def is_complete(observed: Observed) -> bool:
        connected = [
            sum(node.connected and node.path is not None for node in peripheral.nodes)
            for peripheral in observed.peripherals
        ]
        return connected == [INPUT_NODES, INPUT_NODES]

    observed = await until("the mirrors of two gamepads", read_observed, is_complete, logs=logs)
    desired = DesiredState(
        tuple(
            DesiredPeripheral(
                peripheral.address,
                nodes=tuple(DesiredNode(node.snapshot, None) for node in peripheral.nodes),
            )
            for peripheral in observed.peripherals
        )
    )
    relay.apply(desired)
    observed = await until(
        "the relay forwards all events",
        read_observed,
        lambda observed: observed.desired_digest == desired.digest and is_complete(observed),
        logs=logs,
    )
    return [str(node.path) for peripheral in observed.peripherals for node in peripheral.nodes]


async def test_player_1_has_the_gamepad_with_the_lower_address(
    relay: Client, bluetoothctl: Bluetoothctl, dualsense: DualSense, logs: Path
) -> None:
    command = sample.image_command("two-players")
    async with DualSense(logs) as other:
        first, second = sorted((dualsense, other), key=lambda gamepad: gamepad.address)
        relay.apply(DesiredState(tuple(DesiredPeripheral(pad.address) for pad in (first, second))))
        # The gamepad of player 2 connects first, and so gets the device nodes with the lower numbers.
        await pair(bluetoothctl, second, INPUT_NODES)
        async with Bluetoothctl("hci1") as second_radio:
            await pair(second_radio, first, INPUT_NODES)
            mirrors = await forward_events(relay, logs)
            gamepads = enumerate(mirrors[::INPUT_NODES], start=1)
            names = {f"/dev/input/by-request/gamepads-{n}/joystick": path for n, path in gamepads}
            with sample.run("two-players", command, mirrors, logs, names=names) as game:
                await log_has(game, "player 2: ")
                await first.tap("BTN_SOUTH")
                await log_has(game, "player 1: button a")
                await second.tap("BTN_EAST")
                await log_has(game, "player 2: button b")
                assert "player 3" not in game.output()
