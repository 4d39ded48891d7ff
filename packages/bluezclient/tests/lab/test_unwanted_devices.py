"""A device that tries to pair without approval, with the real bluetoothd."""

from __future__ import annotations

from collections.abc import AsyncIterator
from pathlib import Path
from typing import TYPE_CHECKING

import pytest
from bluezclient import Adapter, Address, Client
from bluezclient.storage import read_bond

from .conftest import STORAGE
from .test_pairing import TIMEOUT

if TYPE_CHECKING:
    from harness.bluetooth.controllers import DualSense, Intruder

pytestmark = pytest.mark.lab


@pytest.fixture
async def intruder(logs: Path, virtual_radios: object) -> AsyncIterator[Intruder]:
    """A gamepad that pairs by itself."""
    from harness.bluetooth.controllers import Intruder

    async with Intruder(logs) as made:
        yield made


# The agent's capability, whether the radio is pairable, and whether the device gets a bond. A
# window makes the radio pairable only while it pairs the chosen device. With NoInputNoOutput the
# kernel then accepts a Just Works pairing without asking the agent (net/bluetooth/hci_event.c,
# hci_user_confirm_request_evt). This case also proves that the device is able to pair.
CASES = [
    ("KeyboardDisplay", True, False),
    ("DisplayYesNo", True, False),
    ("NoInputNoOutput", True, True),
    ("NoInputNoOutput", False, False),
]


@pytest.mark.parametrize(("capability", "pairable", "bonded"), CASES)
async def test_an_unwanted_device_can_pair_only_if_the_kernel_does_not_ask_the_agent(
    client: Client,
    adapter: Adapter,
    intruder: Intruder,
    capability: str,
    pairable: bool,
    bonded: bool,
) -> None:
    address = Address(intruder.address)
    async with client.pairing_window(adapter, capability):
        if pairable:
            await client.set_pairable(adapter, True)
        assert await intruder.attack(adapter.address.colons, bonding=True) == bonded
        device = client.state.device(address)
        assert (device is not None and device.bonded) == bonded
    bond = read_bond(STORAGE, adapter.address, address)
    assert (bond is not None and bool(bond.key_groups)) == bonded


async def test_a_device_without_a_bond_is_disconnected_before_another_one_is_paired(
    client: Client, adapter: Adapter, intruder: Intruder, dualsense: DualSense
) -> None:
    """It connected before the agent was registered, so the kernel would not ask the agent."""
    await intruder.connect(adapter.address.colons)
    pad = Address(dualsense.address)
    async with client.pairing_agent() as agent:
        await agent.until_ready(30)
        await client.set_pairable(adapter, False)
        await dualsense.advertise()
        async with client.pairing_window(adapter, agent) as window:
            assert (await window.pair(pad, deadline=TIMEOUT)).bonded
        await intruder.wait_connected(False)
    unwanted = client.state.device(Address(intruder.address))
    assert unwanted is None or not unwanted.bonded
