"""The wait for a controller's input nodes, on a kernel that loads its drivers as modules."""

import asyncio
import subprocess
from pathlib import Path

import pytest

from harness import waiting
from harness.bluetooth import inputs
from harness.bluetooth.controllers import Modelled

pytestmark = [pytest.mark.lab, pytest.mark.timeout(300)]


def run(*command):
    subprocess.run(command, check=True)


def drivers(nodes):
    links = (Path("/sys/class/input", node.path.name, "device/device/driver") for node in nodes)
    return [link.resolve().name for link in links]


@pytest.mark.qemu("a HID driver that is a module")
async def test_it_returns_no_node_that_the_gamepads_own_driver_replaces(
    bluetoothctl, logs, monkeypatch
):
    nodes_of = inputs.of

    def look_and_resume_udev(address):
        found = nodes_of(address)
        run("udevadm", "control", "--start-exec-queue")
        return found

    run("modprobe", "hid_generic")
    run("modprobe", "--remove", "hid_microsoft")
    async with Modelled(logs, "8bitdo") as pad:
        await pad.advertise()
        run("udevadm", "control", "--stop-exec-queue")
        try:
            await bluetoothctl.pair(pad.address)
            await waiting.until(lambda: len(nodes_of(pad.address)) == 2, "hid-generic's two nodes")
            monkeypatch.setattr(inputs, "of", look_and_resume_udev)
            with pytest.raises(AssertionError, match="2 nodes of"):
                await asyncio.to_thread(inputs.wait_for, pad.address, 2, seconds=0)
        finally:
            run("udevadm", "control", "--start-exec-queue")
        assert drivers(await asyncio.to_thread(inputs.wait_for, pad.address, 1)) == ["microsoft"]
