"""An LE device that advertises only to its host, and only for 1.28 seconds, reaches its pod again.

A test wakes the device once, as soon as the status says that it can connect.
"""

import asyncio

import pytest
import pytest_asyncio
from bluetooth_operator.kinds.resources import PAIRINGREQUESTS, PERIPHERALS
from bluetooth_operator.plan.controllers.connected_condition import PAUSE

from harness import waiting
from harness.bluetooth.controllers import DualSense, Remote
from harness.scenario.installation import OPERATOR
from harness.scenario.models import on_stage
from harness.scenario.plugin import succeed
from harness.scenario.scenario import DUALSENSE, REMOTE, condition
from harness.scenario.stage import pair_with_a_request
from harness.scenario.steps import start_reader

pytestmark = [
    pytest.mark.cluster,
    pytest.mark.asyncio(loop_scope="module"),
    pytest.mark.timeout(900),
]


@pytest_asyncio.fixture(scope="module", loop_scope="module", params=["keyboard", "tv-remote"])
async def paired(stage, request):
    """The keyboard has a private address, and the remote a public address."""
    async with on_stage(stage, request.param, directed=True) as device:
        await pair_with_a_request(device)
        await device.wait_until_stored()
        await start_reader(device, device.claim_manifest())
        yield device


@pytest_asyncio.fixture(loop_scope="module")
async def device(paired):
    if not paired.controller.connected:
        await returns(paired)
    return paired


async def connects(device):
    """Wake the device once, and return whether the host has answered in time."""
    await device.controller.wake()
    await device.controller.wait_silent()
    return device.controller.connected


async def returns(device):
    assert await connects(device), "the host has missed the directed advertisements"
    await device.wake()  # it is connected, so this only waits until it is usable
    await device.press()


async def wait_for_reason(device, reason):
    await device.wait_for(
        f"the reason {reason}",
        PERIPHERALS,
        device.name,
        lambda found: condition(found, "Ready").get("reason") == reason,
    )


async def test_it_returns_after_each_sleep(device):
    for _ in range(5):
        await device.sleep()
        await returns(device)


async def test_it_returns_after_the_operator_was_killed(device, product):
    await device.sleep()
    container = await product.kill_process(OPERATOR, "operator", "bluetooth-opera")
    await product.wait_until_restarted(OPERATOR, container)
    await returns(device)


async def test_it_returns_after_bluetoothd_was_killed(device, product):
    container = await product.kill_process(OPERATOR, "bluetoothd", "bluetoothd")
    await product.wait_until_restarted(OPERATOR, container)
    await device.controller.wait_connected(False)
    await device.wait_for_adapter()
    await returns(device)


async def test_it_returns_after_a_new_pod(device, product):
    await product.replace_pod(OPERATOR)
    await device.controller.wait_connected(False)
    await device.wait_for_adapter()
    await returns(device)


async def test_it_gets_no_link_while_it_is_blocked_and_returns_afterwards(device):
    await device.api.patch(PERIPHERALS, device.name, {"spec": {"trusted": False}})
    try:
        await wait_for_reason(device, "NotTrusted")
        await device.controller.wait_connected(False)
        assert not await connects(device)
    finally:
        await device.api.patch(PERIPHERALS, device.name, {"spec": {"trusted": True}})
    await wait_for_reason(device, "Ready")
    await device.wait_for_adapter()
    await returns(device)


async def test_it_returns_after_the_pause_that_follows_disconnect(device, plugin):
    clock = asyncio.get_running_loop().time
    with plugin.start("disconnect", device.address) as terminal:
        await succeed(terminal)
    await device.controller.wait_connected(False)
    # No status shows the end of the pause. The manual promises one minute.
    over = clock() + PAUSE + 1
    assert not await connects(device)
    await waiting.until(lambda: clock() > over, "the end of the pause", seconds=2 * PAUSE)
    await returns(device)


async def test_it_returns_while_a_pairing_window_is_open(device):
    await device.request_pairing("window")
    try:
        await device.wait_for_phase("Open", "window")
        for _ in range(5):
            await device.sleep()
            await returns(device)
    finally:
        await device.api.delete(PAIRINGREQUESTS, "window", device.namespace)


@pytest.mark.parametrize(("new", "model"), [(Remote, REMOTE), (DualSense, DUALSENSE)])
async def test_other_devices_are_paired_while_it_sleeps(device, stage, new, model):
    await device.sleep()
    async with new(stage.logs) as controller:
        other = stage.scenario(controller, model)
        await pair_with_a_request(other)
        await returns(device)
        await other.unpair()
