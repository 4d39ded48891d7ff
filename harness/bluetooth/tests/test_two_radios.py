"""Two controllers are connected at the same time, each to its own radio.

One virtual radio cannot serve both: for a second connection btvirt gives the two sides different
handles, 43 and 42, and tells each side the handle of the other (bluez 5.87, emulator/btdev.c,
conn_new). So the connection is never encrypted.
"""

from __future__ import annotations

import asyncio
from collections.abc import Iterator
from pathlib import Path

import pytest

from harness.bluetooth import inputs
from harness.bluetooth.bluez import Bluetoothctl
from harness.bluetooth.controllers import DualSense, Remote, forkserver
from harness.bluetooth.radio import VirtualRadios

pytestmark = pytest.mark.lab


@pytest.fixture
def virtual_radios(logs: Path) -> Iterator[VirtualRadios]:
    forkserver.start()
    with VirtualRadios(logs, count=2) as radios:
        yield radios


async def test_two_controllers_are_connected_at_the_same_time(
    bluetoothctl: Bluetoothctl, dualsense: DualSense, remote: Remote
) -> None:
    await dualsense.advertise()
    await bluetoothctl.pair(dualsense.address)
    await asyncio.to_thread(inputs.wait_for, dualsense.address, 3)
    await remote.advertise()
    async with Bluetoothctl("hci1") as second:
        await second.pair(remote.address)
    await asyncio.to_thread(inputs.wait_for, remote.address, 1)
    assert (await bluetoothctl.device(dualsense.address))["Connected"]
