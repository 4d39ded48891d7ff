"""An earlier release is updated and rolled back while a pod plays: `./dev nox -s update-test`."""

from __future__ import annotations

import asyncio
import os
from collections.abc import Iterator
from pathlib import Path

import pytest
from cluster.node import Node
from cluster.plugin import EARLIER_RELEASE
from draplugin.kube import SECRETS, Object
from e2e.installation import CRDS, OPERATOR, PRODUCT, RELAY, Installation, install, uninstall
from e2e.scenario import Scenario
from e2e.system import NAMESPACE
from lab.radio import Dongle

from .steps import button_down, same_descriptors
from .test_restarts import turn_on

pytestmark = [
    pytest.mark.cluster,
    pytest.mark.long,
    pytest.mark.asyncio(loop_scope="module"),
    pytest.mark.timeout(1200),
    pytest.mark.skipif(
        EARLIER_RELEASE not in os.environ, reason="only the session update-test has two releases"
    ),
]


def earlier_manifests() -> tuple[Path, Path]:
    """Return the arguments of `install` for the earlier release."""
    earlier = Path(os.environ[EARLIER_RELEASE])
    return earlier / "install.yaml", earlier / "crds.yaml"


@pytest.fixture(scope="module")
def installed(node_in_guest: Node, dongle: Dongle) -> Iterator[None]:
    """The earlier release is installed, with its own manifests and images."""
    install(node_in_guest, *earlier_manifests())
    yield
    uninstall(node_in_guest)


async def test_a_pod_plays_on_and_the_bond_stays_when_the_product_is_updated_and_rolled_back(
    gamepad: Scenario, product: Installation, node_in_guest: Node
) -> None:
    async def bond() -> Object:
        secret = await gamepad.api.get(SECRETS, f"bluetooth-bond-{gamepad.name}", NAMESPACE)
        return {"info": secret["data"]["info"], "uid": secret["metadata"]["uid"]}

    await gamepad.start_pod()
    stored = await bond()
    for manifests in ((PRODUCT, CRDS), earlier_manifests(), (PRODUCT, CRDS)):
        replaced = [(app, pod) for app in (OPERATOR, RELAY) for pod in await product.pods(app)]
        async with same_descriptors(gamepad):
            async with button_down(gamepad, disconnects=True):
                await asyncio.to_thread(install, node_in_guest, *manifests)
            for app, pod in replaced:
                await product.wait_until_replaced(app, pod)
            await turn_on(gamepad)
        assert await bond() == stored


async def test_the_updated_product_gives_the_gamepad_to_a_new_pod(gamepad: Scenario) -> None:
    await gamepad.end_pod()
    await gamepad.start_pod()
    await gamepad.press()
    await gamepad.end_pod()
