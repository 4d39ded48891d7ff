"""The real bluetoothd and kernel accept the emulated controllers."""

from __future__ import annotations

import asyncio
import re
from collections.abc import Iterator
from contextlib import closing, contextmanager
from pathlib import Path

import evdev
import pytest
from evdev import UInput, ecodes

from harness.bluetooth import inputs
from harness.bluetooth.bluez import Bluetoothctl
from harness.bluetooth.controllers import (
    ControllerError,
    Crowd,
    DualSense,
    Keyboard,
    Remote,
    SlowPad,
)
from harness.bluetooth.dongle import PEER_SOCKET
from harness.bluetooth.inputs import Node
from harness.bluetooth.radio import Bluetoothd, bluez_version

pytestmark = pytest.mark.lab

PAD = "DualSense Wireless Controller"
REMOVE = "org.bluez.Adapter1.RemoveDevice"


def tap(code: int) -> list[tuple[int, int]]:
    return [(code, 1), (code, 0)]


class Events:
    """Reads the events of one node since it was opened."""

    def __init__(self, device: evdev.InputDevice[str]) -> None:
        self._device = device

    async def next(self, event_type: int, count: int) -> list[tuple[int, int]]:
        """Return the next `count` events of one type as (code, value)."""
        events: list[tuple[int, int]] = []
        async with asyncio.timeout(60):
            async for event in self._device.async_read_loop():
                if event.type == event_type:
                    events.append((event.code, event.value))
                if len(events) == count:
                    break
        return events


@contextmanager
def reading(node: Node) -> Iterator[Events]:
    device = evdev.InputDevice(str(node.path))
    try:
        yield Events(device)
    finally:
        device.close()


def node_with_name(address: str, name: str) -> Node:
    (node,) = [node for node in inputs.of(address) if node.name == name]
    return node


async def pair(bluetoothctl: Bluetoothctl, pad: DualSense) -> list[Node]:
    """Pair the gamepad and return its three input nodes."""
    await pad.advertise()
    await bluetoothctl.pair(pad.address)
    await pad.wait_usable()
    return await asyncio.to_thread(inputs.wait_for, pad.address, 3)


async def test_the_kernel_creates_three_nodes_for_a_paired_dualsense(
    bluetoothctl: Bluetoothctl, dualsense: DualSense
) -> None:
    nodes = await pair(bluetoothctl, dualsense)

    assert {node.name for node in nodes} == {PAD, f"{PAD} Motion Sensors", f"{PAD} Touchpad"}
    properties = await bluetoothctl.device(dualsense.address)
    assert properties["Class"] == 0x2508
    assert properties["Modalias"] == "usb:v054Cp0CE6d0100"
    assert properties["Connected"]


async def test_a_gamepad_that_is_removed_while_it_is_connected_deletes_its_key(
    bluetoothctl: Bluetoothctl, logs: Path, tmp_path: Path
) -> None:
    keys = tmp_path / "keys.json"
    async with DualSense(logs, keys) as pad:
        await pair(bluetoothctl, pad)
        assert "link_key" in keys.read_text()
        await bluetoothctl.call(bluetoothctl.adapter, REMOVE, "o", bluetoothctl.path(pad.address))
        await pad.wait_connected(False)
        assert "link_key" not in keys.read_text()


async def test_a_gamepad_can_be_paired_again_if_it_confirms_after_the_host(
    bluetoothctl: Bluetoothctl, logs: Path
) -> None:
    async with SlowPad(logs, "") as pad:
        await pair(bluetoothctl, pad)
        await bluetoothctl.call(bluetoothctl.adapter, REMOVE, "o", bluetoothctl.path(pad.address))
        await pad.wait_connected(False)

        await pad.hang()
        again = asyncio.create_task(pair(bluetoothctl, pad))
        await pad.wait_stuck()
        await pad.resume()
        assert len(await again) == 3


async def test_a_dualsense_sends_events_before_and_after_its_sleep(
    bluetoothctl: Bluetoothctl, dualsense: DualSense
) -> None:
    await pair(bluetoothctl, dualsense)
    with reading(node_with_name(dualsense.address, PAD)) as events:
        await dualsense.tap("BTN_SOUTH")
        assert await events.next(ecodes.EV_KEY, 2) == tap(ecodes.BTN_SOUTH)
        await dualsense.move(ABS_X=255, ABS_RZ=200)
        assert sorted(await events.next(ecodes.EV_ABS, 2)) == [
            (ecodes.ABS_X, 255),
            (ecodes.ABS_RZ, 200),
        ]
        await dualsense.sleep()

    await asyncio.to_thread(inputs.wait_for, dualsense.address, 0)
    await bluetoothctl.until(
        dualsense.address, lambda device: not device["Connected"], "end of the link"
    )
    await dualsense.wake()
    await asyncio.to_thread(inputs.wait_for, dualsense.address, 3)

    with reading(node_with_name(dualsense.address, PAD)) as events:
        await dualsense.tap("BTN_SOUTH")
        assert await events.next(ecodes.EV_KEY, 2) == tap(ecodes.BTN_SOUTH)


async def test_a_dualsense_gets_other_event_numbers_if_its_old_ones_are_in_use(
    bluetoothctl: Bluetoothctl, dualsense: DualSense
) -> None:
    before = {node.path for node in await pair(bluetoothctl, dualsense)}
    await dualsense.sleep()
    await asyncio.to_thread(inputs.wait_for, dualsense.address, 0)
    with UInput(name="first"), UInput(name="second"), UInput(name="third"):
        await dualsense.wake()
        after = await asyncio.to_thread(inputs.wait_for, dualsense.address, 3)

    assert before.isdisjoint(node.path for node in after)


async def test_vanish_is_reported_as_a_link_timeout_and_not_as_a_disconnection(
    bluetoothctl: Bluetoothctl, bluetoothd: Bluetoothd, dualsense: DualSense
) -> None:
    await pair(bluetoothctl, dualsense)
    await dualsense.vanish()
    await bluetoothctl.until(
        dualsense.address, lambda device: not device["Connected"], "end of the link"
    )

    # MGMT_DEV_DISCONN_TIMEOUT is 1, MGMT_DEV_DISCONN_REMOTE 3 (bluez, lib/mgmt.h).
    assert "reason 1" in bluetoothd.daemon.output()
    await dualsense.wake()
    await asyncio.to_thread(inputs.wait_for, dualsense.address, 3)


async def test_a_bond_is_kept_when_bluetoothd_is_killed(
    bluetoothd: Bluetoothd, dualsense: DualSense
) -> None:
    async with Bluetoothctl() as bluetoothctl:
        await pair(bluetoothctl, dualsense)
    bluetoothd.kill()
    bluetoothd.start()
    async with Bluetoothctl() as bluetoothctl:
        assert (await bluetoothctl.device(dualsense.address))["Bonded"]
        await dualsense.wait_connected(False)
        await dualsense.wake()
        await asyncio.to_thread(inputs.wait_for, dualsense.address, 3)


async def test_a_remote_reports_battery_and_keys_before_and_after_its_sleep(
    bluetoothctl: Bluetoothctl, remote: Remote
) -> None:
    await remote.advertise()
    await bluetoothctl.pair(remote.address)
    await remote.wait_usable()
    properties = await bluetoothctl.until(
        remote.address, lambda device: "Percentage" in device, "battery"
    )
    assert properties["Percentage"] == 55
    assert properties["AddressType"] == "random"

    (node,) = await asyncio.to_thread(inputs.wait_for, remote.address, 1)
    assert node.name == "Remote Keyboard"
    with reading(node) as events:
        await remote.tap("KEY_ENTER")
        assert await events.next(ecodes.EV_KEY, 2) == tap(ecodes.KEY_ENTER)
        await remote.tap("KEY_PLAYPAUSE")
        assert await events.next(ecodes.EV_KEY, 2) == tap(ecodes.KEY_PLAYPAUSE)

    await remote.sleep()
    await bluetoothctl.until(
        remote.address, lambda device: not device["Connected"], "end of the link"
    )
    await remote.wake()
    await remote.wait_usable()
    (node,) = await asyncio.to_thread(inputs.wait_for, remote.address, 1)
    with reading(node) as events:
        await remote.tap("KEY_UP")
        assert await events.next(ecodes.EV_KEY, 2) == tap(ecodes.KEY_UP)


async def test_a_remote_can_be_woken_again_while_it_starts_to_advertise(bluetoothctl, remote):
    for _ in range(20):
        await remote.wake()
    assert misplaced_answers(remote) == []
    await bluetoothctl.find(remote.address)


@pytest.mark.usefixtures("virtual_radios")
@pytest.mark.parametrize(("steady", "restarts"), [(True, False), (False, True)])
async def test_a_steady_device_is_heard_again_and_again_without_a_restart(logs, steady, restarts):
    if bluez_version() < (5, 87):
        pytest.skip("this btvirt may not repeat an advertisement")
    reports, radio = await asyncio.open_unix_connection(PEER_SOCKET)
    with closing(radio):
        # A passive scan that reports duplicates (Core, Vol 4 Part E 7.8.64 and 7.8.65).
        radio.write(bytes.fromhex("01412008 0000010010001000  01422006 010000000000"))
        async with Keyboard(logs, steady=steady) as keyboard:
            address = bytes.fromhex(keyboard.address.replace(":", ""))[::-1]
            await keyboard.advertise()
            for _ in range(3):
                await reports.readuntil(address)
            next_start = asyncio.create_task(keyboard.wait_advertisement())
            for _ in range(8):
                await reports.readuntil(address)
            assert next_start.done() == restarts
            next_start.cancel()


def misplaced_answers(controller):
    """bumble's warnings about an answer that does not belong to the pending HCI command."""
    return re.findall("command result mismatch.*|no pending response.*", controller.log.read_text())


async def reset(events: asyncio.StreamReader, radio: asyncio.StreamWriter) -> None:
    """Send Reset, and wait for its Command Complete (Core, Vol 4 Part E 7.3.2 and 7.7.14)."""
    radio.write(bytes.fromhex("01030c00"))
    await events.readuntil(bytes.fromhex("040e04 01 030c 00"))


async def connect(radio: asyncio.StreamWriter, remote: Remote) -> None:
    """Send LE Extended Create Connection to a random address (Core, Vol 4 Part E 7.8.66)."""
    address = bytes.fromhex(remote.address.replace(":", ""))[::-1]
    timings = bytes.fromhex("6000 6000 1800 2800 0000 2a00 0000 0000")
    await remote.wait_advertisement()
    radio.write(bytes.fromhex("0143201a 000001") + address + b"\1" + timings)
    await remote.wait_connected()


@pytest.mark.usefixtures("virtual_radios")
async def test_a_remote_advertises_again_after_a_reset_of_the_radio_has_dropped_its_link(
    remote: Remote,
) -> None:
    # This radio has no kernel. A kernel ends an unused link after 2 s (HCI_DISCONN_TIMEOUT), and
    # could hit the second link, which gets the handle of the first one at about that time.
    events, radio = await asyncio.open_unix_connection(PEER_SOCKET)
    with closing(radio):
        await remote.advertise()
        await connect(radio, remote)

        await reset(events, radio)
        await remote.wait_connected(False)
        await connect(radio, remote)

        await reset(events, radio)
        await remote.sleep()
        assert not remote.connected


async def test_a_command_that_fails_raises_an_error_with_the_reason(dualsense: DualSense) -> None:
    with pytest.raises(ControllerError, match="the controller was never paired"):
        await dualsense.wake()
    with pytest.raises(ControllerError, match="no button BTN_SOUTHPAW"):
        await dualsense.press("BTN_SOUTHPAW")


async def test_a_crowd_can_start_again_at_any_moment(bluetoothctl, logs):
    async with Crowd(logs, count=2) as crowd:
        for _ in range(20):
            await crowd.advertise()
        assert misplaced_answers(crowd) == []
        await bluetoothctl.find(crowd.address)


async def test_bluetoothd_finds_each_device_of_a_crowd(
    bluetoothctl: Bluetoothctl, logs: Path
) -> None:
    async with Crowd(logs, count=20) as crowd:
        await crowd.advertise()
        for number in range(20):
            await bluetoothctl.find(f"{crowd.address[:-2]}{number:02X}")
