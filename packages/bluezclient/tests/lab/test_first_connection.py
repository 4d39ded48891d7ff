"""Devices that are less helpful after their pairing."""

from __future__ import annotations

import asyncio
from pathlib import Path

import pytest
from bluezclient import Adapter, Address, Client, Reason

from .test_pairing import TIMEOUT, until_reason

pytestmark = pytest.mark.lab


async def test_a_gamepad_that_waits_for_the_host_works_after_its_pairing(
    client: Client, adapter: Adapter, logs: Path
) -> None:
    from harness.bluetooth import inputs
    from harness.bluetooth.controllers import DualSense

    async with DualSense(logs) as pad:
        await pad.advertise()
        async with client.pairing_window(adapter) as window:
            await window.pair(Address(pad.address), deadline=TIMEOUT)
        await pad.wait_usable(seconds=15)
        await asyncio.to_thread(inputs.wait_for, pad.address, 3)


@pytest.mark.parametrize("peer", ["private"])
async def test_a_keyboard_with_a_private_address_is_paired_again_after_a_reset(
    client: Client, adapter: Adapter, private, peer: str
) -> None:
    identity = Address(private.identity)
    for begin in (private.advertise, private.reset):
        await begin()
        async with client.pairing_window(adapter) as window:
            device = await window.pair(Address(private.address), deadline=TIMEOUT)
        await private.wait_usable()
        await until_reason(client, adapter, identity, Reason.CONNECTED)
        found = client.state.require_device(identity)
        assert (found.path, found.connected, found.trusted) == (device.path, True, True)
        await private.sleep()
        await until_reason(client, adapter, identity, Reason.DISCONNECTED_BY_DEVICE)


@pytest.mark.release("old-kernel")
@pytest.mark.parametrize("peer", ["private"])
async def test_a_later_window_finds_a_private_keyboard_whose_old_bond_is_already_removed(
    client, adapter, private, peer
):
    identity = Address(private.identity)
    await private.advertise()
    async with client.pairing_window(adapter) as window:
        await window.pair(Address(private.address), deadline=TIMEOUT)
    await private.wait_usable()
    await private.sleep()
    await private.lose_keys()
    async with client.pairing_window(adapter) as window:
        pairing = asyncio.create_task(window.pair(identity, deadline=TIMEOUT))
        await client.until(lambda state: state.device(identity) is None, TIMEOUT)
        pairing.cancel()
        await asyncio.wait([pairing])
    async with client.pairing_window(adapter) as window:
        await client.until(lambda _: window.find(identity) is not None, TIMEOUT)
        assert window.find(identity).address == Address(private.address)
        assert (await window.pair(identity, deadline=TIMEOUT)).address == identity
    await private.wait_usable()
