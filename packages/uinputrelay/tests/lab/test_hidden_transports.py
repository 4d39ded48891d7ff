"""The udev rule hides each device that a radio connects, and no virtual device of the host."""

import asyncio
import subprocess
from pathlib import Path

import pytest
import pyudev
from uinputrelay._mirrors.udevrule import PROPERTY

from harness.bluetooth import inputs
from harness.bluetooth.bluez import Bluetoothctl
from harness.waiting import wait_until

from . import uhid
from .test_hidp import kernels_hidp  # noqa: F401

pytestmark = pytest.mark.lab


@pytest.fixture
def added(udev_rule):
    """A function that returns whether each new device file was hidden in udev's first event."""
    udev_rule.install()
    monitor = pyudev.Monitor.from_netlink(pyudev.Context())
    for subsystem in ("input", "hidraw"):
        monitor.filter_by(subsystem)
    monitor.start()
    hidden = {}

    def read():
        subprocess.run(["udevadm", "settle"], check=True)
        while (event := monitor.poll(0)) is not None:
            if event.action == "add" and event.device_node:
                hidden[Path(event.device_node).name] = PROPERTY in event.properties
        return hidden

    return lambda: wait_until(
        read,
        "an input node and a hidraw node",
        accept=lambda names: {"event", "hidra"} <= {name[:5] for name in names},
    )


@pytest.mark.parametrize(
    ("fixtures", "nodes"),
    [(["dualsense"], 3), (["kernels_hidp", "dualsense"], 3), (["remote"], 1)],
    ids=["classic through uhid", "classic through hidp", "LE through uhid"],
)
async def test_a_device_of_a_radio_is_hidden_from_its_first_event(
    added, bluetoothd, dualsense, remote, request, fixtures, nodes
):
    if "kernels_hidp" in fixtures:
        request.getfixturevalue("kernels_hidp")
    device = dualsense if "dualsense" in fixtures else remote
    async with Bluetoothctl() as bluetoothctl:
        await device.advertise()
        await bluetoothctl.pair(device.address)
        await device.wait_usable()
        found = await asyncio.to_thread(inputs.wait_for, device.address, nodes)
    place = await asyncio.to_thread(Path("/sys/class/input", found[0].path.name).resolve)
    assert ("/uhid/" in str(place)) is ("kernels_hidp" not in fixtures)
    hidden = await asyncio.to_thread(added)
    assert {node.path.name for node in found} <= hidden.keys()
    assert all(hidden.values()), hidden


@pytest.mark.ci
@pytest.mark.parametrize(
    ("uniq", "phys", "is_hidden"),
    [
        pytest.param("02:11:22:33:44:55", "INPUTTINO_BT_LINK", False, id="Sunshine"),
        pytest.param("02:00:00:00:00:01", "02:00:00:00:00:01", False, id="with fixed addresses"),
        pytest.param(
            "A0:AB:51:33:B7:12", "02:00:00:00:00:01", True, id="a radio with that address"
        ),
    ],
)
def test_the_virtual_gamepad_of_a_streaming_host_is_left_alone(
    added, emulate, uniq, phys, is_hidden
):
    emulate(uhid.dualsense(uniq, phys))
    assert set(added().values()) == {is_hidden}
