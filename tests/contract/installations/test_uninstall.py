"""The product is uninstalled and installed again, with and without its pairings."""

from __future__ import annotations

import asyncio

import pytest
from draplugin.kube import NAMESPACES, SECRETS, NotFound

from harness.cluster.node.runner import Node
from harness.scenario.installation import delete_everything, install, uninstall
from harness.scenario.scenario import Scenario
from harness.scenario.system import NAMESPACE

pytestmark = [
    pytest.mark.cluster,
    pytest.mark.asyncio(loop_scope="module"),
    pytest.mark.timeout(1200),
]


async def test_uninstalling_keeps_the_bonds_for_the_next_installation(
    gamepad: Scenario, node_in_guest: Node
) -> None:
    await gamepad.sleep()
    await asyncio.to_thread(uninstall, node_in_guest)
    secret = await gamepad.api.get(SECRETS, f"bluetooth-bond-{gamepad.name}", NAMESPACE)
    assert secret["data"]["info"]
    await asyncio.to_thread(install, node_in_guest)
    await gamepad.wake()
    await gamepad.start_pod()
    await gamepad.press()
    await gamepad.end_pod()


async def test_a_gamepad_is_paired_anew_after_everything_was_deleted(
    gamepad: Scenario, node_in_guest: Node
) -> None:
    await asyncio.to_thread(delete_everything, node_in_guest)
    with pytest.raises(NotFound):
        await gamepad.api.get(NAMESPACES, NAMESPACE)
    await asyncio.to_thread(install, node_in_guest)
    await gamepad.pair("anew")
    await gamepad.wait_until_stored()
