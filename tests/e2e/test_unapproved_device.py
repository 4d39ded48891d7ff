"""A device that was not approved never gets a bond, whenever it tries to pair."""

from __future__ import annotations

from collections.abc import AsyncIterator
from pathlib import Path

import pytest
from bluetooth_operator.kinds.resources import PAIRINGREQUESTS, PERIPHERALS
from draplugin.kube import RESOURCESLICES, SECRETS, Api

from harness.bluetooth.controllers import DualSense, Intruder, SlowPad
from harness.bluetooth.radio import FIRST_RADIO
from harness.bluetooth.virtualnode import BONDS
from harness.scenario.scenario import DUALSENSE, Scenario, dashes
from harness.scenario.system import NAMESPACE, SystemUnderTest

pytestmark = [pytest.mark.cluster, pytest.mark.timeout(900)]


@pytest.fixture
async def intruder(logs: Path, virtual_radios: object) -> AsyncIterator[Intruder]:
    """A gamepad that starts a pairing without approval."""
    async with Intruder(logs) as controller:
        yield controller


@pytest.fixture
async def unreachable(logs: Path, virtual_radios: object) -> AsyncIterator[SlowPad]:
    """A gamepad that advertises but does not answer, so that its pairing does not end."""
    async with SlowPad(logs, "link") as controller:
        yield controller


async def bond_traces(scenario: Scenario, address: str) -> list[str]:
    """Return the key, the objects and the ResourceSlice device that exist for this address."""
    name = dashes(address)
    info = BONDS / FIRST_RADIO / address / "info"
    objects = [
        item["metadata"]["name"]
        for resource, namespace in ((PERIPHERALS, None), (SECRETS, NAMESPACE))
        for item in await scenario.api.list(resource, namespace)
    ]
    slices = await scenario.api.list(RESOURCESLICES)
    devices = [device["name"] for item in slices for device in item["spec"].get("devices") or ()]
    return [
        *(["link key"] if info.exists() and "[LinkKey]" in info.read_text() else []),
        *(existing for existing in (*objects, *devices) if name in existing),
    ]


async def test_an_unapproved_device_gets_no_bond(
    client: Api,
    namespace: str,
    system: SystemUnderTest,
    dualsense: DualSense,
    intruder: Intruder,
    unreachable: SlowPad,
) -> None:
    scenario = Scenario(client, system, dualsense, DUALSENSE, namespace)
    await scenario.wait_for_adapter()
    assert not await intruder.attack(FIRST_RADIO, bonding=True), "without a window"

    await scenario.request_pairing()
    await scenario.wait_for_phase("Open")
    assert not await intruder.attack(FIRST_RADIO, bonding=True), "in an open window"

    system.operator.kill()
    await intruder.connect(FIRST_RADIO)
    system.start_operator()
    await scenario.wait_for_adapter()
    assert not await intruder.attack(FIRST_RADIO, bonding=True), "connected before the operator"

    await scenario.api.delete(PAIRINGREQUESTS, "pad", scenario.namespace)
    await scenario.request_pairing("other", device=unreachable.address)
    await unreachable.advertise()
    await unreachable.wait_stuck()
    assert not await intruder.attack(FIRST_RADIO, bonding=True), "while another device is paired"
    await unreachable.stop()
    await scenario.api.delete(PAIRINGREQUESTS, "other", scenario.namespace)

    await scenario.request_pairing()
    await scenario.enter_pairing_mode()
    await scenario.approve()
    await scenario.wait_until_paired()
    await scenario.wait_until_published()
    assert await bond_traces(scenario, intruder.address) == []
