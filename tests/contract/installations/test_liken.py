"""On a cluster with liken, the operator's pod claims the radios of its node."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator

import pytest
import pytest_asyncio
from draplugin.kube import Api

from harness.cluster.node.runner import Node
from harness.scenario.installation import PRODUCT_FOR_LIKEN, install, uninstall
from harness.scenario.liken import radio_driver
from harness.scenario.scenario import Scenario

pytestmark = [
    pytest.mark.cluster,
    pytest.mark.asyncio(loop_scope="module"),
    pytest.mark.timeout(900),
]


@pytest_asyncio.fixture(scope="module", loop_scope="module")
async def installed(
    nothing_installed: None, node_in_guest: Node, client: Api
) -> AsyncIterator[None]:
    """The product for liken is installed, next to liken's driver."""
    async with radio_driver(client, node_in_guest.name, "hci0"):
        # In threads, because the driver has to answer the kubelet meanwhile.
        await asyncio.to_thread(install, node_in_guest, PRODUCT_FOR_LIKEN)
        yield
        await asyncio.to_thread(uninstall, node_in_guest, PRODUCT_FOR_LIKEN)


async def test_a_pod_reads_a_gamepad_through_a_radio_that_the_operator_claimed(
    gamepad: Scenario,
) -> None:
    await gamepad.start_pod()
    await gamepad.press()
    await gamepad.end_pod()
