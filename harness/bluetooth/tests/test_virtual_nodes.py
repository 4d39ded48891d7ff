"""Two nodes in one guest: each has its own radio and bonds, and a gamepad can move between them."""

from __future__ import annotations

import pytest

from harness.bluetooth.bluez import Bluetoothctl
from harness.bluetooth.controllers import DualSense
from harness.bluetooth.radio import Bluetoothd

pytestmark = pytest.mark.lab


async def test_a_gamepad_is_paired_on_two_nodes(
    bluetoothds: tuple[Bluetoothd, ...], dualsense: DualSense
) -> None:
    async with (
        Bluetoothctl("hci0", bluetoothds[0].node) as first,
        Bluetoothctl("hci1", bluetoothds[1].node) as second,
    ):
        assert await first.adapters() == [first.adapter]
        assert await second.adapters() == [second.adapter]
        await dualsense.advertise()
        await first.pair(dualsense.address)
        assert await second.device(dualsense.address) == {}
        await dualsense.sleep()
        await dualsense.advertise()
        await second.pair(dualsense.address)
        assert (await first.device(dualsense.address))["Bonded"]
