"""The relay's pod is deleted, with and without a pod that plays."""

import asyncio

import pytest
from draplugin.kube import PODS

from harness.scenario.installation import RELAY
from harness.scenario.steps import button_down, same_descriptors
from harness.scenario.system import NAMESPACE

pytestmark = [
    pytest.mark.cluster,
    pytest.mark.asyncio(loop_scope="module"),
    pytest.mark.timeout(1200),
]


async def delete_relay(product, client):
    """Delete the relay's pod, wait for its successor, and return the deleted pod's whole log."""
    (old,) = await product.pods(RELAY)
    name = old["metadata"]["name"]
    with product.open_log(old, "relay") as log:
        await client.delete(PODS, name, NAMESPACE)
        await product.wait_until_replaced(RELAY, old)
        return await asyncio.to_thread(log.read)


async def test_a_button_stays_pressed_while_the_relay_waits_for_its_successor(
    player, product, client
):
    async with same_descriptors(player), button_down(player):
        log = await delete_relay(product, client)
        print(log)
    assert "another relay takes over" in log.partition("waiting up to 25 s")[2]


async def test_a_relay_whose_devices_no_pod_uses_does_not_wait(gamepad, product, client):
    log = await delete_relay(product, client)
    assert "ready" in log
    assert "waiting up to" not in log
    await gamepad.start_pod()
    await gamepad.press()
