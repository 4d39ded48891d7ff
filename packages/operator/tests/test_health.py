"""The health of claimed controllers, which the kubelet shows in the status of their pods."""

import asyncio
from dataclasses import replace

import pytest
from bluetooth_operator.act.kubelet.health_stream import HealthReports
from bluetooth_operator.plan.health import health
from bluezclient import Reason
from draplugin import ClaimRef

DRIVER, REF = "bluetooth.liken.sh", ClaimRef("games", "pad", "c1")


@pytest.mark.parametrize(
    ("device", "spec", "expected"),
    [
        ({}, {}, (True, "The device is connected.")),
        ({"connected": False}, {}, (True, "The device is asleep. Press a button to wake it.")),
        ({}, {"trusted": False}, (False, "The device is blocked")),
        ({}, {"deleting": True}, (False, "The device is in use.")),
    ],
)
def test_a_claimed_controller_is_healthy_while_it_is_ready(build, device, spec, expected):
    known = build.cluster(peripherals=[build.peripheral_object(**spec)], bonds=[build.stored()])
    world = build.world(device=build.pad(**device), reason=Reason.ASLEEP, cluster=known)
    assert health(world) == {}
    ((is_healthy, message),) = health(replace(world, prepared=(build.claim(),))).values()
    assert (is_healthy, message[: len(expected[1])]) == expected


@pytest.mark.looptime
async def test_health_is_reported_when_it_changes_and_never_again():
    feed, received = HealthReports("node-1"), []

    async def receive():
        async for (report,) in feed.reports():
            received.append((report.pool, report.device, report.healthy, report.message))

    task = asyncio.create_task(receive())
    for message in ("on", "on", "asleep"):
        feed.set_desired({"pad": (True, message)})
        await asyncio.sleep(24 * 3600)
    task.cancel()
    assert received == [("node-1", "pad", True, "on"), ("node-1", "pad", True, "asleep")]


def test_a_claimed_controller_whose_peripheral_is_being_created_has_no_health_yet(build):
    known = build.cluster(peripherals=[], bonds=[build.stored()])
    assert health(build.world(device=build.pad(), cluster=known, prepared=(build.claim(),))) == {}
