"""The operator is killed at random times of pairings and unpairings, with the real bluetoothd.

packages/operator/tests/test_kills.py does the same in one process, hundreds of times.
"""

from __future__ import annotations

import asyncio
import random

import pytest
from bluetooth_operator.kinds.resources import PAIRINGREQUESTS
from draplugin.kube import Api

from harness.bluetooth.controllers import DualSense
from harness.scenario.scenario import DUALSENSE, Scenario
from harness.scenario.system import SystemUnderTest

pytestmark = [pytest.mark.cluster, pytest.mark.long("nodes"), pytest.mark.timeout(1800)]

ROUNDS = 5
SECONDS = 12.0  # how long a pairing or an unpairing takes in the guest


async def restart_at_a_random_time(system: SystemUnderTest) -> None:
    """Kill the operator and start it again."""
    seconds = random.uniform(0, SECONDS)
    print(f"killed after {seconds:.2f} s", flush=True)
    await asyncio.sleep(seconds)
    system.operator.kill()
    system.start_operator()


async def hold_buttons_until_paired(scenario: Scenario, name: str) -> None:
    """Do what a user does: put the gamepad into pairing mode again, and create another request."""
    number = 0
    while True:
        request = await scenario.api.get(PAIRINGREQUESTS, name, scenario.namespace)
        phase = request.get("status", {}).get("phase")
        if phase == "Paired":
            return
        if phase in ("Failed", "Expired"):
            print(f"{name}: {request['status']['message']}", flush=True)
            number += 1
            name = f"{name}-{number}"
            await scenario.request_pairing(name, device=scenario.address)
        await scenario.controller.advertise()
        await asyncio.sleep(5)


async def test_ten_kills_during_pairings_and_unpairings_lose_nothing(
    client: Api, system: SystemUnderTest, dualsense: DualSense, namespace: str
) -> None:
    scenario = Scenario(client, system, dualsense, DUALSENSE, namespace)
    await scenario.wait_for_adapter()
    for number in range(ROUNDS):
        name = f"pad-{number}"
        await scenario.request_pairing(name, device=scenario.address)
        await dualsense.advertise()
        await restart_at_a_random_time(system)
        await hold_buttons_until_paired(scenario, name)
        await scenario.wait_until_stored()
        await dualsense.wait_usable()

        unpairing = asyncio.create_task(scenario.unpair())
        await restart_at_a_random_time(system)
        await unpairing
        await dualsense.sleep()
