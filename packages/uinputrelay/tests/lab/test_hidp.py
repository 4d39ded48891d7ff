"""Input nodes of the kernel's HIDP (UserspaceHID=false) are found by address and adapter."""

from __future__ import annotations

import asyncio
from collections.abc import Iterator
from pathlib import Path

import pytest
from uinputrelay import DesiredPeripheral
from uinputrelay._inputs.ownership import select_by_address

from harness.bluetooth import inputs
from harness.bluetooth.bluez import Bluetoothctl
from harness.bluetooth.controllers import DualSense
from harness.bluetooth.radio import Bluetoothd

from .devices import SYN, Bench, Event, Read, desired, key

SELECT = select_by_address
pytestmark = [pytest.mark.lab, pytest.mark.asyncio]
INPUT_CONF = Path("/etc/bluetooth/input.conf")
BTN_SOUTH = 304


@pytest.fixture
def kernels_hidp(bluetoothd: Bluetoothd) -> Iterator[None]:
    before = INPUT_CONF.read_text()
    bluetoothd.stop()
    INPUT_CONF.write_text("[General]\nUserspaceHID=false\n")
    bluetoothd.start()
    yield
    INPUT_CONF.write_text(before)


async def _adapter(bluetoothctl: Bluetoothctl) -> str:
    member = "org.freedesktop.DBus.Properties.Get"
    (value,) = await bluetoothctl.call(
        bluetoothctl.adapter, member, "ss", "org.bluez.Adapter1", "Address"
    )
    return str(value.value)


def _through_uhid(node: inputs.Node) -> bool:
    return "/uhid/" in str(Path("/sys/class/input", node.path.name).resolve())


def _presses(events: list[Event]) -> list[Event]:
    return [event for event in events if event[0] == 1]


async def test_a_gamepad_of_the_kernels_hidp_is_mirrored(
    kernels_hidp: None, bluetoothctl: Bluetoothctl, dualsense: DualSense, bench: Bench, read: Read
) -> None:
    await dualsense.advertise()
    await bluetoothctl.pair(dualsense.address)
    await dualsense.wait_usable()
    input_nodes = await asyncio.to_thread(inputs.wait_for, dualsense.address, 3)
    assert not any(_through_uhid(node) for node in input_nodes)
    address = dualsense.address.upper()
    bench.apply(DesiredPeripheral(address, await _adapter(bluetoothctl)))
    bench.until(lambda _: len(bench.nodes()) == 3, "three mirrors")
    found = bench.wait_connected(address)
    assert {node.input_path for node in found} == {str(node.path) for node in input_nodes}
    bench.apply(desired(*(node.snapshot for node in found), address=address))
    pad = next(node for node in bench.nodes() if BTN_SOUTH in node.snapshot.codes(1))
    reader = read(pad.path or "")
    await dualsense.tap("BTN_SOUTH")
    seen = bench.collect(reader, lambda events: len(_presses(events)) == 2)
    assert _presses(seen) == [key(BTN_SOUTH, 1), key(BTN_SOUTH, 0)]
    assert seen[-1] == SYN
    await dualsense.sleep()
    bench.wait_disconnected(address)
