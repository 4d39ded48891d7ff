"""The kernel's own driver accepts each emulated model, and reports all of its controls."""

import asyncio
from pathlib import Path

import pytest

from harness.bluetooth import inputs
from harness.bluetooth.controllers import Modelled
from harness.bluetooth.controllers.models import MODELS
from harness.bluetooth.sweep import Recording, sweep

pytestmark = [pytest.mark.lab, pytest.mark.timeout(120)]


@pytest.mark.parametrize("name", MODELS)
async def test_the_driver_reports_every_button_and_axis(logs, bluetoothctl, name):
    model = MODELS[name]
    module = f"hid-{model.driver.removeprefix('hid-')}"
    assert await (await asyncio.create_subprocess_exec("modprobe", module)).wait() == 0
    async with Modelled(logs, name) as controller:
        await controller.advertise()
        await bluetoothctl.pair(controller.advertised_address)
        await controller.wait_usable(seconds=30)
        nodes = await asyncio.to_thread(inputs.wait_for, controller.address, model.input_nodes, 20)
        driver = Path("/sys/class/input", nodes[0].path.name, "device/device/driver")
        assert driver.readlink().name == model.driver
        with Recording(node.path for node in nodes) as recording:
            async for _ in sweep(controller, recording):
                pass
            assert recording.silent() == set()
