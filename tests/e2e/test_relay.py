"""The part of the end-to-end scenario that needs no Kubernetes: the relay mirrors a paired gamepad."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Callable
from contextlib import closing, suppress
from pathlib import Path

import evdev
import pytest
from evdev import ecodes
from uinputrelay import DesiredNode, DesiredPeripheral, DesiredState, NodeState, Observed
from uinputrelay._client import Client

from harness.bluetooth import inputs
from harness.bluetooth.bluez import Bluetoothctl
from harness.bluetooth.controllers import DualSense
from harness.bluetooth.radio import FIRST_RADIO
from harness.scenario.relay import running_relay
from harness.scenario.waiting import until

pytestmark = [pytest.mark.lab, pytest.mark.timeout(400)]


@pytest.fixture
async def relay(logs: Path) -> AsyncIterator[Client]:
    """A client of a new relay process."""
    async with running_relay(logs) as client:
        yield client


async def wait_for_nodes(
    relay: Client, expected: str, accept: Callable[[NodeState], bool]
) -> list[NodeState]:
    """Wait until the gamepad has three nodes and `accept` is true for each, and return them."""

    async def read_observed() -> Observed | None:
        return relay.latest

    def is_complete(observed: Observed | None) -> bool:
        if observed is None or not observed.peripherals:
            return False
        nodes = observed.peripherals[0].nodes
        return len(nodes) == 3 and all(map(accept, nodes))

    logs = Path("/results")
    observed = await until(expected, read_observed, is_complete, logs=logs, seconds=60)
    assert observed is not None
    return list(observed.peripherals[0].nodes)


async def tap_and_read(reader: evdev.InputDevice[str], pad: DualSense) -> None:
    """Tap BTN_SOUTH and wait until the reader has received the press and the release."""
    await asyncio.to_thread(inputs.wait_for, pad.address, 3)
    await pad.tap("BTN_SOUTH")
    values: list[int] = []

    async def read_values() -> list[int]:
        with suppress(BlockingIOError):
            button = (ecodes.EV_KEY, ecodes.BTN_SOUTH)
            values.extend(
                event.value for event in reader.read() if (event.type, event.code) == button
            )
        return values

    await until(
        "press and release of BTN_SOUTH",
        read_values,
        lambda values: values == [1, 0],
        logs=Path("/results"),
        seconds=30,
    )


def _is_applied(relay: Client, desired: DesiredState) -> bool:
    return relay.latest is not None and relay.latest.desired_digest == desired.digest


async def test_one_reader_receives_events_before_and_after_the_gamepad_sleeps(
    bluetoothctl: Bluetoothctl, dualsense: DualSense, relay: Client
) -> None:
    address = dualsense.address.upper()
    relay.apply(DesiredState((DesiredPeripheral(address, FIRST_RADIO),)))
    await dualsense.advertise()
    await bluetoothctl.find(address)
    await bluetoothctl.pair(address)
    await dualsense.wait_usable()
    before = await wait_for_nodes(
        relay, "three mirrors", lambda node: bool(node.path) and node.connected
    )
    assert len({node.minor for node in before}) == 3
    desired_nodes = tuple(DesiredNode(node.snapshot, None) for node in before)
    desired = DesiredState((DesiredPeripheral(address, FIRST_RADIO, desired_nodes),))
    relay.apply(desired)
    await wait_for_nodes(relay, "the desired state applied", lambda _: _is_applied(relay, desired))
    gamepad = next(
        node for node in before if ecodes.BTN_SOUTH in node.snapshot.codes(ecodes.EV_KEY)
    )
    with closing(evdev.InputDevice(str(gamepad.path))) as reader:
        await tap_and_read(reader, dualsense)
        await dualsense.sleep()
        await wait_for_nodes(
            relay, "mirrors of a sleeping gamepad", lambda node: not node.connected
        )
        await dualsense.wake()
        await dualsense.wait_usable()
        await wait_for_nodes(relay, "mirrors of a connected gamepad", lambda node: node.connected)
        await tap_and_read(reader, dualsense)
    after = await wait_for_nodes(relay, "the same mirrors", lambda node: node.connected)
    assert [(node.path, node.minor) for node in after] == [
        (node.path, node.minor) for node in before
    ]
