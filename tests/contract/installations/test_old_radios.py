"""Whatever an older radio can do works."""

import pytest
from bluetooth_operator.kinds.resources import PAIRINGREQUESTS

from harness.scenario.installation import OPERATOR
from harness.scenario.plugin import expect
from harness.scenario.steps import start_reader

from ..radio.test_shared_radio import modelled

pytestmark = [
    pytest.mark.cluster,
    pytest.mark.asyncio(loop_scope="module"),
    pytest.mark.timeout(1200),
]


@pytest.fixture(scope="module", params=["4.0", "classic"])
def generation(request):
    return request.param


async def test_each_device_that_the_radio_supports_reaches_its_pod_and_returns(
    generation, dongle, stage, the_gamepad, the_remote, product
):
    devices = {"sony": the_gamepad}
    if generation == "4.0":  # the keyboard has a private address, which the kernel has to resolve
        devices["remote"] = the_remote
        devices["xbox"] = await modelled(stage, "xbox-series")
        devices["keyboard"] = await modelled(stage, "keyboard")
    for name, device in devices.items():
        await device.pair(name)
        await device.api.delete(PAIRINGREQUESTS, name, device.namespace)
        await device.wait_until_stored()
        await start_reader(device, device.claim_manifest(name=name), name)
        await device.press(name)
        await device.sleep()
    for name, device in devices.items():
        await device.wake()
        await device.press(name)
    await product.replace_pod(OPERATOR)
    for name, device in devices.items():
        await device.controller.wait_connected(False)
        await device.wait_for_adapter()
        await device.wake()
        await device.press(name)
    assert dongle.old_radio.refused == []


async def test_pair_says_whether_the_radio_cannot_see_le_devices(generation, plugin, stage, room):
    with plugin.start("pair", f"--namespace={room}") as terminal:
        await expect(terminal, "The window closes in")
        if generation == "classic":
            await expect(terminal, "This radio does not support Bluetooth Low Energy")
        else:
            assert "Low Energy" not in terminal.text
