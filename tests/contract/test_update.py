"""An earlier release is updated and rolled back while a pod plays: `./dev nox -s update-test`."""

from __future__ import annotations

import asyncio
from collections.abc import Iterator
from pathlib import Path

import pytest
from draplugin.kube import SECRETS, Object

from harness.bluetooth.radio import Dongle
from harness.cluster.node import Node
from harness.scenario.installation import (
    CRDS,
    OPERATOR,
    PRODUCT,
    RELAY,
    Installation,
    install,
    uninstall,
)
from harness.scenario.scenario import Scenario
from harness.scenario.steps import button_down, same_descriptors, turn_on
from harness.scenario.system import NAMESPACE

pytestmark = [
    pytest.mark.cluster,
    pytest.mark.long("update"),
    pytest.mark.asyncio(loop_scope="module"),
    pytest.mark.timeout(1200),
]


@pytest.fixture(scope="module")
def earlier(earlier_release: Path) -> tuple[Path, Path]:
    """The arguments of `install` for the earlier release."""
    return earlier_release / "install.yaml", earlier_release / "crds.yaml"


@pytest.fixture(scope="module")
def installed(node_in_guest: Node, dongle: Dongle, earlier: tuple[Path, Path]) -> Iterator[None]:
    """The earlier release is installed, with its own manifests and images."""
    install(node_in_guest, *earlier)
    yield
    uninstall(node_in_guest)


@pytest.fixture(autouse=True)
def rolled_back(installed: None, node_in_guest: Node, earlier: tuple[Path, Path]) -> None:
    """Each test starts with the earlier release."""
    install(node_in_guest, *earlier)


async def test_a_pod_plays_on_and_the_bond_stays_when_the_product_is_updated_and_rolled_back(
    gamepad: Scenario, product: Installation, node_in_guest: Node, earlier: tuple[Path, Path]
) -> None:
    async def bond() -> Object:
        secret = await gamepad.api.get(SECRETS, f"bluetooth-bond-{gamepad.name}", NAMESPACE)
        return {"info": secret["data"]["info"], "uid": secret["metadata"]["uid"]}

    await gamepad.start_pod()
    stored = await bond()
    for manifests in ((PRODUCT, CRDS), earlier, (PRODUCT, CRDS)):
        replaced = [(app, pod) for app in (OPERATOR, RELAY) for pod in await product.pods(app)]
        async with same_descriptors(gamepad):
            async with button_down(gamepad, disconnects=True):
                await asyncio.to_thread(install, node_in_guest, *manifests)
            for app, pod in replaced:
                await product.wait_until_replaced(app, pod)
            await turn_on(gamepad)
        assert await bond() == stored


async def test_the_updated_product_gives_the_gamepad_to_a_new_pod(
    gamepad: Scenario, node_in_guest: Node
) -> None:
    """It also has to release the claim that the earlier release has prepared."""
    await gamepad.start_pod()
    await asyncio.to_thread(install, node_in_guest)
    await turn_on(gamepad)
    await gamepad.end_pod()
    await gamepad.start_pod()
    await gamepad.press()
