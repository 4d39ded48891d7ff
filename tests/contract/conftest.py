"""Fixtures of the contract tests: the installed product, a gamepad and a remote.

The modules share one installation, and each gets its own radio, controllers and namespace. Each test
names the state that it starts from with the fixtures at the end, so it can run alone and in any order.
"""

from __future__ import annotations

import re
from collections.abc import AsyncIterator, Iterator
from functools import partial
from pathlib import Path

import pytest
import pytest_asyncio
from bluetooth_operator.kinds.resources import ADAPTERS
from draplugin.kube import Api

from harness.bluetooth.controllers import DualSense, Remote, forkserver
from harness.bluetooth.dongle import Dongle
from harness.bluetooth.old_radios import Generation
from harness.bluetooth.radio import VirtualRadios
from harness.cluster.node.runner import Node
from harness.cluster.plugin import new_namespace
from harness.scenario.installation import Installation, wait_until_rolled_out
from harness.scenario.plugin import Plugin
from harness.scenario.scenario import DUALSENSE, REMOTE, Scenario
from harness.scenario.shared_installation import SharedInstallation
from harness.scenario.stage import Stage
from harness.scenario.steps import wait_for_devices
from harness.scenario.waiting import until
from harness.vm.machines import RESULTS

from .play.test_use_with_helm import Game


@pytest.fixture(scope="module")
def generation() -> Generation | None:
    """The generation of the radio, which a module replaces to get an older one."""
    return None


@pytest.fixture(scope="session")
def shared(node_in_guest: Node) -> Iterator[SharedInstallation]:
    """The installation that one module passes on to the next."""
    installation = SharedInstallation(node_in_guest)
    yield installation
    installation.remove()


@pytest.fixture(scope="module")
def dongle(
    generation: Generation | None, shared: SharedInstallation, request: pytest.FixtureRequest
) -> Iterator[Dongle]:
    """The node's only radio, which a test can unplug."""
    forkserver.start()
    with VirtualRadios(Path(RESULTS), count=0), Dongle(generation=generation) as dongle:
        yield dongle
    # The tests of other folders run their own bluetoothd and operator.
    if all(item.path.is_relative_to(Path(__file__).parent) for item in request.session.items):
        shared.keep_if_clean()
    else:
        shared.remove()


@pytest.fixture(scope="module")
def nothing_installed(shared: SharedInstallation, dongle: Dongle) -> None:
    """The module installs the product itself. What it installs is removed at its end."""
    shared.remove()


@pytest.fixture(scope="module")
def installed(shared: SharedInstallation, node_in_guest: Node, dongle: Dongle) -> None:
    """The product is installed as deploy/README.md says."""
    shared.apply()
    wait_until_rolled_out(node_in_guest)


@pytest.fixture(scope="module")
def has_taints(node_in_guest: Node) -> bool:
    """Whether the API server keeps the taints of devices; the shards of other clusters differ."""
    metrics = node_in_guest.kubectl("get", "--raw", "/metrics")
    return not re.search(r'name="DRADeviceTaints".*\} 0$', metrics, re.MULTILINE)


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

    # The time includes the start of the operator's pod, if the module has not waited for it.
    (name,) = await until("one Adapter", read_names, bool, logs=product.logs, seconds=400)
    return name


@pytest_asyncio.fixture(scope="module", loop_scope="module")
async def stage(
    product: Installation, client: Api, room: str, adapter: str
) -> AsyncIterator[Stage]:
    """The controllers and pods of the module."""
    stage = Stage(client, product, room, adapter)
    yield stage
    await stage.close()


@pytest_asyncio.fixture(scope="module", loop_scope="module")
async def the_gamepad(stage: Stage) -> Scenario:
    """A DualSense in any state."""
    return await stage.controller("gamepad", DualSense, DUALSENSE)


@pytest_asyncio.fixture(scope="module", loop_scope="module")
async def the_remote(stage: Stage) -> Scenario:
    """A remote with a cursor in any state."""
    return await stage.controller("remote", partial(Remote, cursor=True), REMOTE)


@pytest_asyncio.fixture(loop_scope="module")
async def nothing_paired(stage: Stage, client: Api, product: Installation, adapter: str) -> None:
    """No controller is paired, and no pod runs."""
    await stage.empty()
    await wait_for_devices(client, product.logs, {f"{adapter}-media"})


@pytest_asyncio.fixture(loop_scope="module")
async def gamepad(stage: Stage, the_gamepad: Scenario) -> Scenario:
    """The gamepad is paired and connected, and no pod runs."""
    await stage.without_pods()
    return await stage.connected(the_gamepad)


@pytest_asyncio.fixture(loop_scope="module")
async def remote(stage: Stage, the_remote: Scenario) -> Scenario:
    """The remote is paired and connected, and no pod runs."""
    await stage.without_pods()
    return await stage.connected(the_remote)


@pytest_asyncio.fixture(loop_scope="module")
async def sleeping_gamepad(stage: Stage, the_gamepad: Scenario, the_remote: Scenario) -> Scenario:
    """The gamepad is paired and sleeps, because the remote is connected."""
    await stage.paired(the_gamepad)
    await stage.connected(the_remote)
    return the_gamepad


@pytest_asyncio.fixture(loop_scope="module")
async def player(stage: Stage, the_gamepad: Scenario) -> Scenario:
    """A pod reads the connected gamepad."""
    await stage.connected(the_gamepad)
    return await stage.playing(
        the_gamepad, the_gamepad.claim_manifest(), the_gamepad.pod_manifest()
    )


@pytest_asyncio.fixture(loop_scope="module")
async def game(stage, client, room, node_in_guest, plugin):
    """The only Deployment of the namespace, which is deleted at the end."""
    game = Game(stage, client, room, node_in_guest, plugin)
    yield game
    await game.kubectl("delete", "deployments,resourceclaimtemplates", "--all")
    await stage.without_pods()
