"""Fixtures of the contract tests: the installed product, and two controllers that stay paired.

They live as long as the module, because the installation and a pairing take most of the time.
"""

from __future__ import annotations

from collections.abc import AsyncIterator, Iterator
from pathlib import Path

import pytest
import pytest_asyncio
from bluetooth_operator.kinds.resources import ADAPTERS
from cluster.node import Node
from cluster.plugin import new_namespace
from draplugin.kube import Api
from e2e.installation import Installation, install, uninstall
from e2e.plugin import Plugin
from e2e.scenario import DUALSENSE, REMOTE, ControllerModel, Scenario
from e2e.waiting import until
from lab.controllers import DualSense, Remote, forkserver
from lab.radio import Dongle, VirtualRadios
from lab.vm import RESULTS


@pytest.fixture(scope="module")
def dongle() -> Iterator[Dongle]:
    """The node's only radio, which a test can unplug."""
    forkserver.start()
    with VirtualRadios(Path(RESULTS), count=0), Dongle() as dongle:
        yield dongle


@pytest.fixture(scope="module")
def installed(node_in_guest: Node, dongle: Dongle) -> Iterator[None]:
    """The product is installed as deploy/README.md says."""
    install(node_in_guest)
    yield
    uninstall(node_in_guest)


@pytest.fixture(scope="module")
def room(node_in_guest: Node) -> Iterator[str]:
    """The namespace of the users. Its claims can have admin access."""
    with new_namespace(node_in_guest.kubeconfig) as name:
        label = "resource.kubernetes.io/admin-access=true"
        node_in_guest.kubectl("label", "namespace", name, label)
        yield name


@pytest_asyncio.fixture(scope="module", loop_scope="module")
async def client(node_in_guest: Node) -> AsyncIterator[Api]:
    """A client of the API server with admin rights."""
    async with await Api.connect(node_in_guest.kubeconfig, manager="tests") as connected:
        yield connected


@pytest_asyncio.fixture(scope="module", loop_scope="module")
async def product(installed: None, node_in_guest: Node, client: Api) -> AsyncIterator[Installation]:
    """The running pods of the product."""
    logs = Path(RESULTS, "contract")
    logs.mkdir(exist_ok=True)
    installation = Installation(client, node_in_guest.name, logs)
    yield installation
    installation.save_logs()


@pytest.fixture(scope="module")
def plugin(node_in_guest: Node, product: Installation) -> Plugin:
    """kubectl bluetooth."""
    return Plugin(node_in_guest, product.logs)


@pytest_asyncio.fixture(scope="module", loop_scope="module")
async def adapter(product: Installation, client: Api) -> str:
    """The name of the node's only Adapter."""

    async def read_names() -> list[str]:
        adapters = await client.list(ADAPTERS)
        of_node = (item for item in adapters if item.get("status", {}).get("node") == product.node)
        return [item["metadata"]["name"] for item in of_node]

    (name,) = await until("one Adapter", read_names, bool, logs=product.logs)
    return name


async def _pair(
    controller: DualSense | Remote,
    model: ControllerModel,
    product: Installation,
    client: Api,
    room: str,
    adapter: str,
) -> Scenario:
    scenario = Scenario(client, product, controller, model, room, adapter)
    await scenario.pair(model.input_class)
    await scenario.wait_until_stored()
    await scenario.wait_until_published()
    return scenario


@pytest_asyncio.fixture(scope="module", loop_scope="module")
async def gamepad(
    product: Installation, client: Api, room: str, adapter: str
) -> AsyncIterator[Scenario]:
    """A paired and connected DualSense."""
    async with DualSense(product.logs) as controller:
        scenario = await _pair(controller, DUALSENSE, product, client, room, adapter)
        yield scenario
        await scenario.unpair()


@pytest_asyncio.fixture(scope="module", loop_scope="module")
async def remote(
    gamepad: Scenario, product: Installation, client: Api, room: str, adapter: str
) -> AsyncIterator[Scenario]:
    """A paired and connected remote with a cursor, while the gamepad sleeps.

    btvirt can connect only one controller at a time: it numbers the connections of each side from 1
    and forwards data with the number of the sender (bluez 5.87, emulator/btdev.c, conn_new).
    """
    await gamepad.sleep()
    async with Remote(product.logs, cursor=True) as controller:
        scenario = await _pair(controller, REMOTE, product, client, room, adapter)
        yield scenario
        await scenario.unpair()
