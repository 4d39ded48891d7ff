"""Two nodes with operators, of which one has a radio and the other gets one later."""

from __future__ import annotations

import asyncio
from collections.abc import Iterator
from pathlib import Path

import pytest
from bluetooth_operator.kinds.resources import ADAPTERS
from draplugin.kube import Api, Object

from harness.bluetooth.controllers import DualSense, forkserver
from harness.bluetooth.dongle import Dongle
from harness.bluetooth.fixtures import on_nodes
from harness.bluetooth.radio import Bluetoothd, VirtualRadios
from harness.bluetooth.virtualnode import BONDS
from harness.scenario.scenario import DUALSENSE, Scenario, condition
from harness.scenario.system import SystemUnderTest
from harness.scenario.waiting import until

from .test_two_nodes import adapter_of

pytestmark = [pytest.mark.cluster, pytest.mark.timeout(1200)]


@pytest.fixture
def virtual_radios(logs: Path) -> Iterator[VirtualRadios]:
    """Only the socket for controllers, because this test uses dongles."""
    forkserver.start()
    with VirtualRadios(logs, count=0) as radios:
        yield radios


@pytest.fixture
def dongle(virtual_radios: VirtualRadios) -> Iterator[Dongle]:
    """The first radio. As hci0 it belongs to the first node, and as hci1 to the second."""
    with Dongle(index=0) as dongle:
        yield dongle


@pytest.fixture
def bluetoothds(logs: Path, dongle: Dongle) -> Iterator[tuple[Bluetoothd, ...]]:
    """The bluetoothd of each node; the second one has no radio."""
    with on_nodes(logs, (1, 0), as_in_pod=True) as daemons:
        yield daemons


async def test_the_bonds_follow_the_radio(
    dongle: Dongle,
    systems: tuple[SystemUnderTest, ...],
    client: Api,
    namespace: str,
    dualsense: DualSense,
) -> None:
    first, second = systems
    adapter = await adapter_of(first, client)
    before = Scenario(client, first, dualsense, DUALSENSE, namespace, adapter)
    await before.pair()
    await before.wait_until_stored()
    await before.sleep()
    await asyncio.to_thread(dongle.unplug)
    with Dongle(index=0):
        await asyncio.to_thread(dongle.plug, 1)
        after = Scenario(client, second, dualsense, DUALSENSE, namespace, adapter)
        await after.wait_for(
            "the radio is on",
            ADAPTERS,
            adapter,
            lambda found: found["status"]["node"] == second.node and found["status"]["powered"],
        )
        await after.wake()
        await before.wait_for_device("the first node lists no gamepad", lambda device: not device)

        async def read_keys() -> list[Path]:
            return list(first.virtual_node.path(BONDS).glob("*/*:*/info"))

        await until("the first node has no key", read_keys, lambda keys: not keys, logs=first.logs)


async def test_of_two_radios_with_the_same_address_only_the_first_is_used(
    dongle: Dongle, systems: tuple[SystemUnderTest, ...], client: Api
) -> None:
    """Some cheap radios all have the same address."""
    first, second = systems
    name = await adapter_of(first, client)

    async def read_adapter() -> Object:
        (adapter,) = await client.list(ADAPTERS)
        return adapter

    def names_the_other(adapter: Object) -> bool:
        return second.node in condition(adapter, "AddressInUse").get("message", "")

    def is_on_the_other(adapter: Object) -> bool:
        return bool(adapter["status"]["node"] == second.node and adapter["status"]["powered"])

    with Dongle(name.replace("-", ":"), index=1):
        adapter = await until("AddressInUse", read_adapter, names_the_other, logs=first.logs)
        assert adapter["status"]["node"] == first.node
        assert condition(adapter, "Ready")["status"] == "True"
        await asyncio.to_thread(dongle.unplug)
        await until("the other is used", read_adapter, is_on_the_other, logs=second.logs)
