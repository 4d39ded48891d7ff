"""An adapter that is unplugged, and an adapter for which the kernel resolves private addresses.

The adapters of btvirt resolve private addresses themselves; a `Dongle` does not.
"""

from __future__ import annotations

import asyncio
from typing import TYPE_CHECKING

import pytest
from bluezclient import Adapter, Address, Client, Reason
from bluezclient.storage import read_bond

from .conftest import STORAGE
from .test_bonds import pair, until_connectable
from .test_pairing import TIMEOUT, complete_bond, until_reason
from .test_peers import sleep_and_reconnect, unpair

if TYPE_CHECKING:
    from harness.bluetooth.controllers import DualSense, Keyboard
    from harness.bluetooth.dongle import Dongle
from harness.bluetooth.radio import Bluetoothd

pytestmark = pytest.mark.lab


@pytest.fixture
def on_dongle() -> bool:
    """Always use a `Dongle` in this file."""
    return True


async def test_an_adapter_with_another_index_keeps_its_bonds(
    client: Client, adapter: Adapter, dualsense: DualSense, dongle: Dongle
) -> None:
    """home-assistant/core #151283: meanwhile, another adapter has taken the old index."""
    from harness.bluetooth.dongle import Dongle

    pad = await pair(client, adapter, dualsense)
    await until_reason(client, adapter, pad, Reason.CONNECTED)
    bond = read_bond(STORAGE, adapter.address, pad)
    await asyncio.to_thread(dongle.unplug)
    await client.until(lambda s: s.adapter(adapter.address) is None, TIMEOUT)
    await until_reason(client, adapter, pad, Reason.ADAPTER_REMOVED)
    await dualsense.vanish()

    with Dongle(index=int(adapter.path.removeprefix("/org/bluez/hci"))) as other:
        state = await client.until(lambda s: adapter.path in s.adapters, TIMEOUT)
        [found] = state.adapters.values()
        assert found.path == adapter.path
        assert found.address != adapter.address
        # The devices vanish before their adapter, which must not count as unpairing.
        assert state.links[(adapter.address, pad)].reason is Reason.ADAPTER_REMOVED

        index = await asyncio.to_thread(dongle.plug)
        state = await client.until(
            lambda s: s.adapter(adapter.address) is not None and s.device(pad) is not None, TIMEOUT
        )
        back = state.require_adapter(adapter.address)
        assert back.path == f"/org/bluez/hci{index}" != adapter.path
        device = state.require_device(pad)
        assert (device.key, device.bonded) == ((adapter.address, pad), True)
        restored = read_bond(STORAGE, adapter.address, pad)
        assert bond is not None
        assert restored is not None
        assert restored.files["info"] == bond.files["info"]
        await until_connectable(client, adapter)
        await dualsense.wake()
        await until_reason(client, adapter, pad, Reason.CONNECTED)
        await dualsense.wait_usable()
        await asyncio.to_thread(other.unplug)


async def test_the_identity_address_replaces_a_private_address(
    client: Client, adapter: Adapter, private: Keyboard, bluetoothd: Bluetoothd
) -> None:
    random, identity = Address(private.address), Address(private.identity)
    assert random != identity
    await private.advertise()
    async with client.pairing_window(adapter) as window:
        device = await window.pair(random, deadline=TIMEOUT)
        assert identity in [seen.address for seen in window.seen]
    assert (device.address, device.bonded, device.trusted) == (identity, True, True)
    assert device.path.endswith(random.path_segment)
    assert client.state.device(random) is None
    assert [key[1] for key in client.state.links] == [identity]
    await complete_bond(client, adapter, identity)
    assert read_bond(STORAGE, adapter.address, random) is None
    await private.wait_usable()
    await sleep_and_reconnect(client, adapter, private, identity)

    await private.sleep()
    await asyncio.to_thread(bluetoothd.restart)
    state = await client.until(
        lambda s: s.device(identity) is not None, TIMEOUT, allow_unavailable=True
    )
    assert state.require_device(identity).path.endswith(identity.path_segment)
    assert state.require_device(identity).bonded
    await client.set_powered(adapter, True)
    await private.wake()
    await until_reason(client, adapter, identity, Reason.CONNECTED)
    assert [key[1] for key in client.state.links] == [identity]
    await unpair(client, adapter, identity)
