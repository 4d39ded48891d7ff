"""Controllers that are idle, have a low battery, get a remapped key, or are on their cable."""

import asyncio
import re
import subprocess
import time
from pathlib import Path

import pytest
from bluetooth_operator.kinds.resources import ADAPTERS, PAIRINGREQUESTS, PERIPHERALS
from bluetooth_operator.plan.controllers.connected_condition import PAUSE
from draplugin.kube import PODS

from harness.bluetooth import inputs
from harness.bluetooth.cable import on_cable
from harness.bluetooth.controllers import Remote
from harness.bluetooth.dongle import Dongle
from harness.scenario.installation import OPERATOR
from harness.scenario.models import modelled, on_stage
from harness.scenario.plugin import expect, succeed
from harness.scenario.scenario import REMOTE, condition
from harness.scenario.steps import (
    events,
    same_descriptors,
    start_reader,
    wait_for_a_long_sleep,
    wait_until_connected,
)
from harness.scenario.system import NAMESPACE, REPOSITORY
from harness.scenario.waiting import until

pytestmark = [
    pytest.mark.cluster,
    pytest.mark.asyncio(loop_scope="module"),
    pytest.mark.timeout(900),
]
IDLE = {
    "reason": "DisconnectedByRequest",
    "message": "The operator has disconnected the device after 10 s without use. Press a button to connect it.",
}


async def test_a_pad_that_always_sends_stays_on_while_it_is_used_and_then_switches_off(player):
    async with same_descriptors(player):
        await player.api.patch(PERIPHERALS, player.name, {"spec": {"idleTimeoutSeconds": 10}})
        for _ in range(8):  # a person who turns a page now and then
            turned = time.monotonic()
            await player.controller.move(HAT=2)
            await player.controller.move(HAT=8)
            await asyncio.sleep(3)
            if time.monotonic() - turned >= 10:
                pytest.skip("this machine was so slow that the gamepad was really idle")
        assert player.controller.connected
        await player.controller.wait_connected(False)
        await wait_until_connected(player, IDLE)
        await player.api.patch(PERIPHERALS, player.name, {"spec": {"idleTimeoutSeconds": None}})
        await player.wake()


async def test_the_default_switches_off_an_unclaimed_pad_and_no_remote(
    stage, remote, the_gamepad, product, node_in_guest
):
    def kubectl(*arguments):
        return asyncio.to_thread(node_in_guest.kubectl, "-n", NAMESPACE, *arguments)

    await stage.paired(the_gamepad)
    await kubectl("create", "cm", "bluetoothd", "--from-literal=gamepadIdleTimeoutSeconds=10")
    try:
        await product.replace_pod(OPERATOR)
        await remote.wake()
        await the_gamepad.wake()
        await wait_until_connected(the_gamepad, IDLE)
        assert remote.controller.connected
    finally:
        await kubectl("delete", "cm", "bluetoothd")
        await product.replace_pod(OPERATOR)


@pytest.mark.parametrize(
    ("name", "settings"),
    [("xbox-series", {}), ("8bitdo", {"waits": "always"})],
    ids=["it advertises", "it waits for the host"],
)
async def test_a_pad_that_looks_for_its_host_after_disconnect_is_left_alone_for_a_minute(
    stage, plugin, name, settings
):
    async with on_stage(stage, name, **settings) as pad:
        await pad.pair()
        await start_reader(pad, pad.claim_manifest())
        async with same_descriptors(pad):
            asked = time.monotonic()
            with plugin.start("disconnect", pad.address) as terminal:
                await pad.controller.wait_connected(False)
                await pad.controller.wake()
                await expect(terminal, "is disconnected")
                await succeed(terminal)
            await pad.controller.wait_connected(seconds=4 * PAUSE)
            assert time.monotonic() >= asked + PAUSE
            await pad.wake()


@pytest.mark.parametrize(
    ("settings", "parameters"),
    [({"appearance": 0x03C8}, None), ({}, {"wakePress": False})],
    ids=["a barcode scanner", "a keyboard whose claim says so"],
)
async def test_after_a_pause_a_scanner_types_only_its_code(stage, settings, parameters):
    async with on_stage(stage, "scanner", **settings) as scanner:
        await scanner.pair()
        await scanner.wait_until_stored()
        await scanner.controller.vanish()
        await wait_for_a_long_sleep(await wait_until_connected(scanner, {"reason": "Asleep"}))
        await start_reader(scanner, scanner.claim_manifest(parameters))
        await scanner.wake()
        lines = await scanner.press()
        assert {name for name, _ in events(lines, "KEY_")} == {"KEY_ENTER"}


async def test_a_remote_keeps_its_low_charge_while_it_sleeps_and_warns_once(
    stage, plugin, node_in_guest
):
    await stage.empty()
    async with Remote(stage.logs, address="F0:F1:F2:F3:F4:04", battery=4) as controller:
        remote = stage.scenario(controller, REMOTE)

        async def wait_for_charge(present, *, has_time):
            def has_it(found):
                status = found["status"]
                last = dict(status.get("lastBattery", {}))
                charges.add(last.get("percentage"))
                is_old = bool(last.pop("time", ""))
                expected = (present, {"percentage": 4, "low": True}, has_time)
                return (status.get("battery"), last, is_old) == expected

            await remote.wait_for(f"the charge {present}", PERIPHERALS, remote.name, has_it)

        charges = set()
        uid = (await remote.pair())["metadata"]["uid"]
        await wait_for_charge(4, has_time=False)
        await remote.sleep()
        await wait_for_charge(None, has_time=True)
        asleep = condition(await remote.api.get(PERIPHERALS, remote.name), "Connected")
        assert asleep["message"].startswith("The battery is probably empty: it was at 4 %")
        with plugin.start("list") as terminal:
            await expect(terminal, r"4 % \(low")
        await controller.set_battery(0)
        await controller.wake()
        await controller.wait_usable()
        waking = asyncio.create_task(wait_for_charge(4, has_time=False))
        await controller.wait_battery_read()
        await wait_until_connected(remote, {"status": "True"})
        await controller.set_battery(4)
        await waking
        assert charges <= {None, 4}
        selector = f"--field-selector=involvedObject.uid={uid},reason=BatteryLow"
        found = await asyncio.to_thread(
            node_in_guest.kubectl, "get", "events", "-A", selector, "-o=name"
        )
        assert len(found.split()) == 1
        await stage.empty()


@pytest.fixture
def hwdb():
    """Types the recipe of the manual, for the key Enter of the TV remote."""
    manual = (REPOSITORY / "docs/how-to/keyboards.md").read_text()
    (recipe,) = re.findall(r"```sh\n(sudo tee /etc/udev/hwdb.*?)```", manual, re.DOTALL)
    own = recipe.replace("v1234p5678", "v1209p0004").replace("c0041=enter", "70028=ok")
    yield lambda: subprocess.run(["sh", "-ec", own.replace("sudo ", "")], check=True)
    for file in Path("/etc/udev/hwdb.d").glob("*"):
        file.unlink()
    subprocess.run(["systemd-hwdb", "update"], check=True)


@pytest.mark.newer_kubernetes("device taints")
async def test_a_key_that_is_remapped_while_the_remote_is_connected_reaches_the_next_pod(
    stage, hwdb
):
    async with on_stage(stage, "tv-remote") as remote:
        await remote.pair()
        await start_reader(remote, remote.claim_manifest())
        await remote.press()
        await asyncio.to_thread(hwdb)
        await remote.wait_until_gone("the eviction", PODS, "player", remote.namespace)
        await remote.end_claim()
        await remote.wait_until_published()
        await start_reader(remote, remote.claim_manifest())
        for presses in (1, 2):

            async def tapped():
                await remote.controller.tap("KEY_ENTER")
                return events(remote.output(), "KEY_OK")

            before = len(events(remote.output(), "KEY_OK"))
            await until("KEY_OK", tapped, lambda e, n=before: len(e) > n, logs=remote.logs)
            if presses == 1:
                await remote.sleep()
                await remote.wake()
        assert not [line for line in remote.output() if line.startswith("gone ")]


async def wait_for_cable(pad, type_):
    found = await pad.wait_for(
        f"{type_} names the cable",
        PERIPHERALS,
        pad.name,
        lambda found: condition(found, type_)["reason"] == "OnUsbCable",
    )
    assert "Unplug it, or plug it into a charger" in condition(found, type_)["message"]


@pytest.mark.parametrize("name", ["dualshock", "switch-pro"])
async def test_the_status_of_a_pad_that_is_plugged_in_while_it_is_off_names_the_cable(stage, name):
    async with on_stage(stage, name) as pad:
        await pad.pair()
        await pad.sleep()
        with on_cable(modelled(pad).model, pad.address):
            await wait_for_cable(pad, "Connected")
        await wait_until_connected(pad, {"reason": "DisconnectedByDevice"})


async def test_a_pod_keeps_its_dualsense_through_every_order_of_cable_and_radio(stage):
    async with on_stage(stage, "dualsense") as pad:
        await pad.pair()
        await start_reader(pad, pad.claim_manifest())
        model = modelled(pad).model
        async with same_descriptors(pad):
            with on_cable(model, pad.address):  # the kernel refuses the one on USB
                await pad.press()
                await pad.sleep()
                await wait_for_cable(pad, "Connected")
            with on_cable(model, pad.address):  # and now the one on the radio
                await asyncio.to_thread(inputs.wait_for, pad.address, 4)
                await pad.controller.wake()
                await wait_for_cable(pad, "Ready")
                await asyncio.sleep(10)  # until the operator would connect it again
                assert pad.controller.connected
            await pad.controller.wait_connected(False)
            await pad.wake()


async def test_a_request_names_the_busy_radio_and_the_next_address_of_a_nameless_mouse(gamepad):
    async with Remote(gamepad.logs, address="F0:F1:F2:F3:F4:11", name="") as mouse:
        await gamepad.request_pairing(device="F0:F1:F2:F3:F4:10", windowSeconds=20)
        await gamepad.wait_for_phase("Open")
        await mouse.advertise()
        status = (await gamepad.wait_for_phase("Expired"))["status"]
    await gamepad.api.delete(PAIRINGREQUESTS, "pad", gamepad.namespace)
    assert [seen.get("name") for seen in status["seen"] if seen["address"] == mouse.address] == [
        None
    ]
    assert f"start a new pairing with {mouse.address}." in status["likelyCause"]
    assert "1 device is connected to this radio" in status["message"]


async def test_a_second_radio_with_the_same_address_is_named_and_ends_no_game(player):
    async with same_descriptors(player):
        twin = Dongle(player.adapter.replace("-", ":"))
        await asyncio.to_thread(twin.__enter__)
        try:
            await player.wait_for(
                "AddressInUse",
                ADAPTERS,
                player.adapter,
                lambda found: "Unplug hci" in condition(found, "AddressInUse").get("message", ""),
            )
            await player.press()
        finally:
            await asyncio.to_thread(twin.__exit__, None, None, None)
        await player.wait_for_adapter()


@pytest.mark.newer_kubernetes("device taints")
async def test_a_device_whose_node_has_only_lights_cannot_be_claimed(stage):
    only_leds = "05010906a10185010508190129059505750191029503910195067508" + "8101c0"
    async with on_stage(stage, "scanner", descriptor=only_leds) as device:
        await device.request_pairing()
        await device.enter_pairing_mode()
        await device.approve()
        await device.wait_for(
            "NoEvents",
            PERIPHERALS,
            device.name,
            lambda found: condition(found, "Ready").get("reason") == "NoEvents",
        )
        await device.wait_until_tainted("no-input-node")
