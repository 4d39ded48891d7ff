"""The operator is killed at random times of pairings and unpairings, with the real bluetoothd.

packages/operator/tests/test_kills.py does the same in one process, hundreds of times.
"""

from __future__ import annotations

import asyncio
import os
import random
import signal

import pytest
from bluetooth_operator.kinds.resources import PAIRINGREQUESTS, PERIPHERALS
from bluezclient import Address, Client
from draplugin.kube import Api

from harness.bluetooth.controllers import DualSense, SlowPad
from harness.scenario.scenario import DUALSENSE, Scenario, condition
from harness.scenario.system import SystemUnderTest

pytestmark = [pytest.mark.cluster, pytest.mark.timeout(1800)]

ROUNDS = 5
SECONDS = 12.0  # how long a pairing or an unpairing takes in the guest


async def restart(system: SystemUnderTest) -> bool:
    """Kill the operator and start it again. Return whether it has left a bond without trust.

    bluetoothd refuses such a gamepad while it has no agent to ask (profiles/input/server.c,
    auth_callback). The gamepad keeps its key, and connects at the next press of its button.
    """
    system.operator.kill()
    async with Client.open() as bluez:
        state = await bluez.until(lambda it: bool(it.adapters), 60, allow_unavailable=True)
    system.start_operator()
    return any(it.bonded and not it.trusted for it in state.devices.values())


async def restart_at_a_random_time(system: SystemUnderTest) -> None:
    seconds = random.uniform(0, SECONDS)
    print(f"killed after {seconds:.2f} s", flush=True)
    await asyncio.sleep(seconds)
    await restart(system)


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


def asks_to_pair_again(peripheral) -> bool:
    return "were read. Pair it again" in condition(peripheral, "Ready").get("message", "")


async def settled(scenario: Scenario):
    """Return the Peripheral when it is ready, or says what the user has to do."""

    def is_settled(peripheral):
        ready = condition(peripheral, "Ready")
        return ready.get("status") == "True" or (
            ready.get("reason") in ("NoInputNode", "PairingIncomplete")
            and "a few seconds" not in ready["message"]
        )

    return await scenario.wait_for("it is ready or advises", PERIPHERALS, scenario.name, is_settled)


async def test_after_a_kill_during_the_service_discovery_the_advice_to_pair_again_helps(
    client, system, logs, namespace
):
    async with SlowPad(logs, stuck="services") as pad:
        scenario = Scenario(client, system, pad, DUALSENSE, namespace)
        await scenario.wait_for_adapter()
        await scenario.request_pairing(device=scenario.address)
        await pad.advertise()
        await pad.wait_stuck()
        await restart(system)
        await pad.resume()
        await scenario.wait_for_phase("Paired")
        assert asks_to_pair_again(await settled(scenario))
        await scenario.pair("again")
        await scenario.wait_until_stored()


async def test_after_a_kill_before_hid_is_open_the_gamepad_works_without_a_press(
    client, system, logs, namespace
):
    async with SlowPad(logs, stuck="answer") as pad, Client.open() as bluez:
        scenario = Scenario(client, system, pad, DUALSENSE, namespace)
        await scenario.wait_for_adapter()
        await scenario.request_pairing(device=scenario.address)
        await pad.advertise()
        await pad.wait_stuck()
        # bluetoothd finishes the service discovery only while the caller of Pair exists.
        os.kill(system.operator.pid, signal.SIGSTOP)
        try:
            await pad.resume()
            address = Address(scenario.address)
            await bluez.until(lambda it: it.require_device(address).services_resolved, 120)
        finally:
            system.operator.kill()
        await pad.wait_connected(False)  # the kernel ends the idle link
        assert not pad.usable
        system.start_operator()
        await scenario.wait_until_paired()
        await pad.wait_usable()
        await scenario.wait_until_stored()


async def test_after_a_kill_between_the_bond_and_the_trust_one_press_connects_the_gamepad(
    client, system, dualsense, namespace
):
    scenario = Scenario(client, system, dualsense, DUALSENSE, namespace)
    await scenario.wait_for_adapter()
    async with Client.open() as bluez:
        await scenario.request_pairing(device=scenario.address)
        await dualsense.advertise()
        address = Address(scenario.address)
        await bluez.until(
            lambda it: (pad := it.device(address)) and pad.bonded and pad.services_resolved, 120
        )
        system.operator.kill()
        await bluez.set_trusted(bluez.state.device(address), False)  # if the kill came too late
    await dualsense.sleep()
    assert await restart(system)
    await scenario.wait_for_phase("Paired")
    peripheral = await settled(scenario)
    ready = condition(peripheral, "Ready")
    advice = ready if ready["status"] == "False" else condition(peripheral, "Connected")
    assert "Press a button" in advice["message"]
    await dualsense.wake()
    await scenario.wait_until_stored()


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
        if asks_to_pair_again(await settled(scenario)):
            await scenario.pair(f"{name}-again")
        await scenario.wait_until_stored()
        await dualsense.wait_usable()

        unpairing = asyncio.create_task(scenario.unpair())
        await restart_at_a_random_time(system)
        await unpairing
        await dualsense.sleep()
