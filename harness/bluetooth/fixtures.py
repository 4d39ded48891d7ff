"""Fixtures for tests in the guest: virtual radios, bluetoothd and emulated controllers."""

from __future__ import annotations

import os
import re
from collections.abc import AsyncIterator, Iterator, Sequence
from contextlib import ExitStack, contextmanager
from pathlib import Path

import pytest

from harness.bluetooth.bluez import Bluetoothctl
from harness.bluetooth.controllers import DualSense, Remote, forkserver
from harness.bluetooth.radio import Bluetoothd, Bus, VirtualRadios
from harness.bluetooth.virtualnode import VirtualNode
from harness.containers.sandbox import IMAGE
from harness.vm.machines import RESULTS


@pytest.fixture
def logs(request: pytest.FixtureRequest) -> Path:
    """A folder for the logs of this test, which is kept on the host."""
    name = re.sub(r"[^A-Za-z0-9_.\[\]-]+", "-", request.node.nodeid.replace("/", "."))
    folder = Path(os.environ.get("LAB_RESULTS", RESULTS), "tests", name[:200])
    folder.mkdir(parents=True, exist_ok=True)
    return folder


@pytest.fixture(scope="session")
def system_bus() -> Iterator[Bus]:
    """The guest's system bus."""
    folder = Path(os.environ.get("LAB_RESULTS", RESULTS))
    with Bus(folder) as bus:
        yield bus


@pytest.fixture
def virtual_radios(logs: Path, request: pytest.FixtureRequest) -> Iterator[VirtualRadios]:
    """One virtual radio for each bluetoothd of the test, and a socket for emulated controllers."""
    forkserver.start()  # loads its modules while the daemons start
    with VirtualRadios(logs, count=2 if "bluetoothds" in request.fixturenames else 1) as radios:
        yield radios


@pytest.fixture
def bluetoothd(logs: Path, system_bus: Bus, virtual_radios: VirtualRadios) -> Iterator[Bluetoothd]:
    """The real bluetoothd, without bonds. Its adapters are on the system bus and switched on."""
    # Wait for at least one adapter. A test without virtual radios plugs in its own dongle.
    daemon = Bluetoothd(logs, adapters=virtual_radios.count or 1)
    daemon.forget()
    with daemon:
        yield daemon


@pytest.fixture
def bluetoothds(logs: Path, virtual_radios: VirtualRadios) -> Iterator[tuple[Bluetoothd, ...]]:
    """One bluetoothd without bonds for each of two virtual nodes; see `Bluetoothd.node`."""
    with on_nodes(logs, (1,) * virtual_radios.count) as daemons:
        yield daemons


@contextmanager
def on_nodes(
    logs: Path, adapters: Sequence[int], as_in_pod: bool = False
) -> Iterator[tuple[Bluetoothd, ...]]:
    """Start one bluetoothd without bonds on each of several virtual nodes, and yield them.

    `adapters` contains the number of adapters of each node, 1 or 0. With `as_in_pod`, bluetoothd
    behaves as in the operator's pod: it leaves radios off, and the operator can restart it.
    """
    with ExitStack() as stack:
        daemons = []
        for radio, count in enumerate(adapters):
            node = VirtualNode(radio)
            folder = logs / node.name
            folder.mkdir(exist_ok=True)
            stack.enter_context(Bus(folder, node))
            config = "[Policy]\nAutoEnable=false\n" if as_in_pod else None
            daemon = Bluetoothd(folder, config, adapters=count, node=node)
            if as_in_pod:
                daemon.daemon.argv[:0] = [str(IMAGE / "bin/restartable"), str(daemon.bonds)]
            daemon.forget()
            daemons.append(stack.enter_context(daemon))
        yield tuple(daemons)


@pytest.fixture
async def bluetoothctl(bluetoothd: Bluetoothd) -> AsyncIterator[Bluetoothctl]:
    """A D-Bus client of bluetoothd, with a pairing agent; the adapter is powered on."""
    async with Bluetoothctl() as client:
        yield client


@pytest.fixture
async def dualsense(logs: Path, virtual_radios: VirtualRadios) -> AsyncIterator[DualSense]:
    """An emulated DualSense gamepad that does not advertise yet."""
    async with DualSense(logs) as pad:
        yield pad


@pytest.fixture
async def remote(logs: Path, virtual_radios: VirtualRadios) -> AsyncIterator[Remote]:
    """An emulated LE remote that does not advertise yet."""
    async with Remote(logs) as controller:
        yield controller
