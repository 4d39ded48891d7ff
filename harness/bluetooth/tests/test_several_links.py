"""One radio carries several controllers at the same time."""

import asyncio

import pytest

from harness.bluetooth import inputs

pytestmark = pytest.mark.lab


async def test_two_controllers_are_connected_at_the_same_time(bluetoothctl, dualsense, remote):
    for controller, nodes in ((dualsense, 3), (remote, 1)):
        await controller.advertise()
        await bluetoothctl.pair(controller.address)
        await asyncio.to_thread(inputs.wait_for, controller.address, nodes)
    assert (await bluetoothctl.device(dualsense.address))["Connected"]
