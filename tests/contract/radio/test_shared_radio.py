"""Two gamepads, a remote and a keyboard with a private address share one radio, each with its pod.

A test wakes a device once, where a person would press its button.
"""

import asyncio
import re
from contextlib import asynccontextmanager
from functools import partial
from types import SimpleNamespace

import pytest
import pytest_asyncio
from bluetooth_operator.kinds.resources import ADAPTERS, PAIRINGREQUESTS, PERIPHERALS
from draplugin.kube import PODS

from harness import waiting
from harness.bluetooth.controllers import Keyboard, Modelled, Remote
from harness.bluetooth.controllers.models import MODELS
from harness.bluetooth.radio import Trace
from harness.scenario.installation import OPERATOR
from harness.scenario.scenario import REMOTE, ControllerModel, condition
from harness.scenario.steps import reader, start_reader

pytestmark = [
    pytest.mark.cluster,
    pytest.mark.asyncio(loop_scope="module"),
    pytest.mark.timeout(1200),
]
SHORT, KERNELS = ("8.75", "11.25"), ("30.00", "50.00")  # ms


async def modelled(stage, name):
    model = MODELS[name]
    nodes = model.mirrors or model.input_nodes
    facts = ControllerModel(model.title, model.button[0], model.input_class, nodes)
    return await stage.controller(name, partial(Modelled, name=name), facts)


@pytest_asyncio.fixture(scope="module", loop_scope="module")
async def devices(stage, the_gamepad, the_remote):
    """The scenario of each device, by the name of its claim and its pod."""
    found = {
        "sony": the_gamepad,
        "xbox": await modelled(stage, "xbox-series"),
        "remote": the_remote,
        "keyboard": await modelled(stage, "keyboard"),
    }
    for name, device in found.items():
        await device.pair(name)
        await device.api.delete(PAIRINGREQUESTS, name, device.namespace)
        await device.wait_until_stored()
        await start_reader(device, device.claim_manifest(name=name), name)
    return found


@pytest_asyncio.fixture(loop_scope="module")
async def home(devices):
    """All four are connected."""
    for device in devices.values():
        if not device.controller.usable:
            await device.wake()
    return SimpleNamespace(**devices)


async def each_returns(devices):
    for name, device in devices.items():
        await device.controller.wait_connected(False)
        await device.wait_for_adapter()
        await device.wake()
        await device.press(name)
    assert all(device.controller.usable for device in devices.values())


@asynccontextmanager
async def playing(player, name):
    """The player presses all the time, and its pod has to read each press and release."""
    is_over = False

    async def play():
        while not is_over:
            await player.press(name)

    game = asyncio.create_task(play())
    try:
        yield
    finally:
        is_over = True
        await game


async def wait_for_reason(device, reason):
    await device.wait_for(
        f"the reason {reason}",
        PERIPHERALS,
        device.name,
        lambda found: condition(found, "Ready").get("reason") == reason,
    )


def intervals(trace, opcode):
    """The range in each such command."""
    sent = rf"^< HCI Command: .*\(0x08\|{opcode}\).*\n(?: .*\n)*?"
    interval = r" +M.. connection interval: (\S+) msec.*\n"
    return re.findall(f"{sent}{interval}{interval}", trace.daemon.output(), re.MULTILINE)


CREATE, UPDATE, ACCEPT = "0x0043", "0x0013", "0x0020"  # Core, Vol 4 Part E 7.8


@pytest.fixture(scope="module")
def first_trace(product):
    with Trace(product.logs, "pairings") as trace:
        yield trace


async def test_each_reaches_its_pod_and_only_the_gamepad_gets_the_short_interval_at_once(
    first_trace, devices
):
    for name, device in devices.items():
        await device.press(name)
    await waiting.until(lambda: intervals(first_trace, UPDATE), "an update in the trace")
    first_trace.stop()
    assert set(intervals(first_trace, CREATE)) == {KERNELS}
    assert intervals(first_trace, UPDATE) == [SHORT]


@pytest.mark.parametrize(("fault", "turn"), [("error", 1), ("quiet", 1), ("error", 2)])
async def test_the_next_press_works_after_a_failed_connection(home, dongle, fault, turn):
    """The kernel's state after an error differs between the first time and later ones."""
    remote, radio = home.remote, dongle.link_layer
    async with playing(home.sony, "sony"):
        await remote.sleep()
        radio.fault = fault
        await remote.controller.wake()
        await waiting.until(lambda: not radio.fault, "the failure")
        failed = asyncio.get_running_loop().time()
        await remote.controller.wait_usable()
        print(f"{fault} {turn}: usable after {asyncio.get_running_loop().time() - failed:.1f} s")
        await remote.press("remote")


async def test_each_returns_after_a_new_pod_with_its_own_interval(home, devices, product):
    await product.replace_pod(OPERATOR)
    with Trace(product.logs, "returns") as trace:
        await each_returns(devices)
        await home.remote.controller.ask_for_interval(15, 15, link_layer=True)
        await waiting.until(lambda: intervals(trace, ACCEPT), "the radio's answer in the trace")
    assert intervals(trace, CREATE) == [SHORT, KERNELS, KERNELS]
    assert intervals(trace, ACCEPT) == [("15.00", "15.00")]


async def test_each_returns_after_bluetoothd_was_killed(home, devices, product):
    container = await product.kill_process(OPERATOR, "bluetoothd", "bluetoothd")
    await product.wait_until_restarted(OPERATOR, container)
    await each_returns(devices)


async def unplug(devices, dongle):
    # btvirt has no supervision timer, with which devices notice that a radio is gone.
    for device in devices.values():
        await device.controller.vanish()
    dongle.unplug()
    await wait_for_reason(devices["sony"], "AdapterRemoved")


async def test_each_returns_after_the_radio_was_plugged_in_again(home, devices, dongle):
    await unplug(devices, dongle)
    await asyncio.to_thread(dongle.plug)
    await each_returns(devices)


async def test_each_returns_after_a_reboot(home, devices, dongle, product, node_in_guest):
    before = await product.container(OPERATOR, "operator")
    await unplug(devices, dongle)
    await asyncio.to_thread(node_in_guest.reboot)
    await asyncio.to_thread(dongle.plug)
    await product.wait_until_restarted(OPERATOR, before)
    for name, device in devices.items():
        await device.api.delete(PODS, name, device.namespace)
    for name, device in devices.items():
        await device.wait_until_gone("the old pod is gone", PODS, name, device.namespace)
        await device.wake()
        await device.api.create(PODS, reader(device, name, name))
        await device.wait_until_running(name)
        await device.press(name)


async def test_a_player_loses_no_event_whatever_is_done_with_other_devices(
    home, devices, stage, dongle
):
    remote, keyboard, api = home.remote, home.keyboard, home.sony.api
    new = partial(Remote, address="F0:F1:F2:F3:F4:01")
    async with playing(home.sony, "sony"):
        second = await stage.controller("second remote", new, REMOTE)
        await second.pair("second")
        await second.unpair()

        await api.patch(PERIPHERALS, remote.name, {"spec": {"trusted": False}})
        await remote.controller.wait_connected(False)
        await wait_for_reason(remote, "NotTrusted")
        await api.patch(PERIPHERALS, remote.name, {"spec": {"trusted": True}})
        await wait_for_reason(remote, "DevicesInUse")

        await pair_again_in_vain(stage)
    adapter = await api.get(ADAPTERS, remote.adapter)
    assert "load stored keys and to unblock" in condition(adapter, "RestartPending")["message"]

    for device in (home.sony, home.xbox, keyboard):
        await device.controller.sleep()
    await wait_for_reason(remote, "Ready")
    await each_returns(devices)


async def test_a_blocked_le_device_gets_no_link_after_a_new_pod(home, product):
    remote = home.remote
    await remote.api.patch(PERIPHERALS, remote.name, {"spec": {"trusted": False}})
    await wait_for_reason(remote, "NotTrusted")
    await remote.controller.wait_connected(False)
    with Trace(product.logs, "blocked") as trace:
        await remote.controller.wake()  # so it advertises in the moment when the radio comes on
        await product.replace_pod(OPERATOR)
        await each_returns({"keyboard": home.keyboard, "xbox": home.xbox})
        await waiting.until(lambda: SHORT in intervals(trace, CREATE), "the gamepad in the trace")
    assert intervals(trace, CREATE) == [KERNELS, SHORT]


async def pair_again_in_vain(stage):
    """A keyboard is reset and paired again, and the user types another passkey."""
    new = partial(Keyboard, passkey=True, identity="F0:F1:F2:F3:F4:02")
    device = await stage.controller("second keyboard", new, REMOTE)
    for name, is_right in (("right", True), ("wrong", False)):
        await device.request_pairing(name)
        await device.enter_pairing_mode(name)
        await device.approve(name)
        shown = await device.wait_for_request(
            "a passkey", lambda r: r["status"].get("passkey"), name
        )
        digits = shown["status"]["passkey"]["digits"]
        await device.controller.type(digits if is_right else f"{(int(digits) + 1) % 10**6:06}")
        if is_right:
            await device.wait_until_paired(name)
            await device.wait_until_stored()
        await device.api.delete(PAIRINGREQUESTS, name, device.namespace)
        await device.controller.sleep()
        if is_right:
            await device.controller.lose_keys()
    await wait_for_reason(device, "DevicesInUse")
