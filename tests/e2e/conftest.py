"""Fixtures of the end-to-end tests in which the product runs as processes.

They kill it at random times, or have several nodes. The tests in tests/contract run it as pods.
"""

from __future__ import annotations

from collections.abc import AsyncIterator
from pathlib import Path

import pytest
from draplugin.kube import Api

from harness.bluetooth.radio import Bluetoothd
from harness.cluster.kubectl import Kubectl
from harness.cluster.node.runner import Folders, Node
from harness.scenario import system as processes
from harness.scenario.system import SystemUnderTest


@pytest.fixture
async def client(api: Path) -> AsyncIterator[Api]:
    """A client of the API server with admin rights."""
    async with await Api.connect(api, manager="tests") as connected:
        yield connected


@pytest.fixture(scope="module")
def installed() -> None:
    """The manifests of deploy/ are in the cluster, without the DaemonSets."""
    folders = Folders.from_environment()
    kubectl = Kubectl(folders.binaries / "kubectl", folders.credentials / "admin.kubeconfig")
    processes.install(kubectl)


@pytest.fixture
async def system(
    installed: None, client: Api, node: Node, api: Path, bluetoothd: Bluetoothd, logs: Path
) -> AsyncIterator[SystemUnderTest]:
    """The running relay and operator, in a cluster without objects of earlier tests."""
    system = SystemUnderTest(client, api, node.name, logs)
    await system.clear()
    await system.start()
    yield system
    system.stop()


@pytest.fixture
async def systems(
    installed: None, client: Api, api: Path, bluetoothds: tuple[Bluetoothd, ...], logs: Path
) -> AsyncIterator[tuple[SystemUnderTest, ...]]:
    """The running relay and operator on each of two nodes, which have no kubelet."""
    systems = tuple(
        SystemUnderTest(client, api, node.name, logs / node.name, node)
        for node in (bluetoothd.node for bluetoothd in bluetoothds)
    )
    for system in systems:
        await system.clear()
        await system.register_node()
    for system in systems:
        await system.start()
    yield systems
    for system in systems:
        system.stop()
