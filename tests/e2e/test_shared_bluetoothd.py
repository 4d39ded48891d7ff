"""The operator beside other clients of its bluetoothd: with host-bus, or on a computer's own."""

import asyncio
from operator import not_

import pytest
from bluetooth_operator.kinds.resources import ADAPTERS, PERIPHERALS
from dbus_fast import Variant
from draplugin.kube import RESOURCESLICES, SECRETS

from harness.bluetooth.bluez import Bluetoothctl, BluezError
from harness.bluetooth.controllers import Intruder, Keyboard
from harness.bluetooth.radio import FIRST_RADIO
from harness.scenario.scenario import DUALSENSE, Scenario, condition, dashes
from harness.scenario.system import NAMESPACE, SystemUnderTest
from harness.waiting import until

pytestmark = [pytest.mark.cluster, pytest.mark.timeout(900)]
RADIO = "org.bluez.Adapter1"


async def radio(other, name):
    get = "org.freedesktop.DBus.Properties.Get"
    return (await other.call(other.adapter, get, "ss", RADIO, name))[0].value


async def published(client):
    names = [item["metadata"]["name"] for item in await client.list(PERIPHERALS)]
    slices = await client.list(RESOURCESLICES)
    return {*names, *(it["name"] for item in slices for it in item["spec"].get("devices") or ())}


async def test_no_accident_of_another_client_loses_a_key_or_gives_a_pod_a_stranger(
    client, namespace, system, dualsense, remote, logs
):
    pad = Scenario(client, system, dualsense, DUALSENSE, namespace)
    await pad.wait_for_adapter()
    # It is the default agent, and accepts everything.
    async with Bluetoothctl() as other, Intruder(logs) as intruder:
        await until(lambda: radio(other, "Pairable"), "not pairable", accept=not_)
        assert not await intruder.attack(FIRST_RADIO, bonding=True)

        await pad.request_pairing()
        await pad.wait_for_phase("Open")
        await until(lambda: radio(other, "Discovering"), "the operator's discovery")
        with pytest.raises(BluezError, match="No discovery started"):
            await other.call(other.adapter, f"{RADIO}.StopDiscovery")
        await pad.enter_pairing_mode()
        await pad.approve()
        await pad.wait_until_paired()
        key = (await pad.wait_until_stored())["data"]["info"]

        await other.set(other.adapter, RADIO, "Powered", Variant("b", False))
        await dualsense.wait_connected(False)
        await until(lambda: radio(other, "Powered"), "the operator switches the radio on")
        await pad.wake()

        await remote.advertise()
        await other.find(remote.address)
        system.operator.kill()  # it would end the pairable time before the pairing does
        await other.set(other.adapter, RADIO, "Pairable", Variant("b", True))
        await other.pair(remote.address)
        await asyncio.to_thread(system.start_operator)
        await other.until(remote.address, lambda device: device["Blocked"], "block")

        await pad.sleep()
        await other.call(other.adapter, f"{RADIO}.RemoveDevice", "o", other.path(pad.address))
        await pad.wait_for(
            "the Peripheral says so",
            PERIPHERALS,
            pad.name,
            lambda found: condition(found, "Ready")["reason"] == "BondMissing",
        )
    (secret,) = await client.list(SECRETS, NAMESPACE)
    assert secret["data"]["info"] == key
    assert await published(client) == {pad.name, f"{pad.adapter}-media"}


async def test_a_computers_own_keyboard_stays_connected_and_a_later_stranger_is_blocked(
    installed, client, node, api, namespace, bluetoothctl, remote, logs
):
    system = SystemUnderTest(client, api, node.name, logs)
    await system.clear()
    async with Keyboard(logs, identity="F0:F1:F2:F3:F4:01") as keyboard:
        await keyboard.advertise()
        await bluetoothctl.pair(keyboard.address)
        await keyboard.wait_usable()
        await system.start()
        try:
            scenario = Scenario(client, system, remote, DUALSENSE, namespace)
            ready = condition(await scenario.wait_for_adapter(), "Ready")
            assert f"left alone: {keyboard.address}" in ready["message"]

            await until(lambda: radio(bluetoothctl, "Pairable"), "not pairable", accept=not_)
            system.operator.kill()
            # bluetoothd does this itself when the computer's agent is the default again.
            await until(lambda: radio(bluetoothctl, "Pairable"), "pairable")
            await remote.advertise()
            await bluetoothctl.pair(remote.address)
            await asyncio.to_thread(system.start_operator)
            await bluetoothctl.until(remote.address, lambda device: device["Blocked"], "block")
            found = await scenario.wait_for(
                "ForeignBonds", ADAPTERS, scenario.adapter, lambda it: condition(it, "ForeignBonds")
            )
        finally:
            system.stop()
        assert keyboard.address not in condition(found, "ForeignBonds")["message"]
        device = await bluetoothctl.device(keyboard.address)
        assert (device["Connected"], device["Blocked"], keyboard.usable) == (True, False, True)
    assert dashes(keyboard.address) not in await published(client)
