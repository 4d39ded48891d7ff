"""A device of a radio that rfkill blocks is unpaired, with the real kernel and bluetoothd."""

import asyncio
import subprocess

import pytest
from bluetooth_operator.kinds.resources import ADAPTERS, PERIPHERALS
from draplugin.kube import SECRETS

from harness import waiting
from harness.bluetooth.virtualnode import BONDS
from harness.scenario.scenario import DUALSENSE, REMOTE, Scenario, condition
from harness.scenario.system import NAMESPACE

pytestmark = [pytest.mark.cluster, pytest.mark.timeout(600)]


@pytest.fixture
def rfkill():
    yield lambda verb: subprocess.run(["rfkill", verb, "bluetooth"], check=True)
    subprocess.run(["rfkill", "unblock", "bluetooth"], check=True)


async def test_its_devices_are_unpaired_and_stay_blocked_when_the_radio_returns(
    rfkill, system, client, namespace, dualsense, remote, bluetoothctl
):
    pads = [
        Scenario(client, system, dualsense, DUALSENSE, namespace),
        Scenario(client, system, remote, REMOTE, namespace),
    ]
    for pad in pads:
        await pad.wait_for_adapter()
        await pad.pair(pad.name)
        await pad.wait_until_stored()
        await pad.sleep()
    rfkill("block")
    await waiting.until(
        lambda: client.list(ADAPTERS),
        "a blocked Adapter",
        accept=lambda found: condition(found[0], "Ready")["reason"] == "AdapterBlocked",
    )

    for pad in pads:
        await client.delete(PERIPHERALS, pad.name)
    for pad in pads:
        await pad.wait_until_gone("the unpairing", PERIPHERALS, pad.name)
    secrets = await client.list(SECRETS, NAMESPACE)
    assert [it for it in secrets if it["metadata"]["name"].startswith("bluetooth-bond-")] == []

    # bluetoothd switches the radio on by itself, even if the operator does not run.
    await asyncio.to_thread(system.stop)
    rfkill("unblock")
    for pad in pads:
        assert (await bluetoothctl.device(pad.address))["Blocked"]
    await system.start()
    await waiting.until(lambda: not list(BONDS.glob("*/*/info")), "the removal of the keys")
