"""Bonds that are restored before the real bluetoothd starts, and power cycles."""

from __future__ import annotations

import asyncio
from typing import TYPE_CHECKING

import pytest
from bluezclient import Adapter, Address, Client, Reason
from bluezclient.kernel import kernel_radios
from bluezclient.storage import Bond, read_bond, restore, watch_bonds

from .conftest import STORAGE
from .test_pairing import TIMEOUT, complete_bond, until_reason

if TYPE_CHECKING:
    from harness.bluetooth.controllers import Controller, DualSense
    from harness.bluetooth.radio import Bluetoothd

pytestmark = pytest.mark.lab


@pytest.fixture(params=["dualsense", "remote", "private"])
def controller(request: pytest.FixtureRequest) -> Controller:
    """A BR/EDR gamepad, an LE remote, and an LE keyboard with a private address."""
    made: Controller = request.getfixturevalue(request.param)
    return made


async def pair(client: Client, adapter: Adapter, controller: Controller) -> Address:
    """Pair and return the identity address, when the bond is complete and the controller works."""
    await controller.advertise()
    async with client.pairing_window(adapter) as window:
        device = await window.pair(Address(controller.address), deadline=TIMEOUT)
    await complete_bond(client, adapter, device.address)
    await controller.wait_usable()
    return device.address


async def test_a_restored_bond_works(
    client: Client, adapter: Adapter, controller: Controller, bluetoothd: Bluetoothd
) -> None:
    address = await pair(client, adapter, controller)
    bond = read_bond(STORAGE, adapter.address, address)
    assert bond is not None
    await controller.sleep()
    await asyncio.to_thread(bluetoothd.stop)
    bluetoothd.forget()
    assert read_bond(STORAGE, adapter.address, address) is None

    assert [found.address for found in kernel_radios().values()] == [adapter.address]
    report = restore(STORAGE, adapter.address, [bond])
    assert report.written == {address}
    assert not report.refused
    assert not report.incomplete
    assert read_bond(STORAGE, adapter.address, address) == bond

    await asyncio.to_thread(bluetoothd.start)
    state = await client.until(
        lambda s: s.device(address) is not None, TIMEOUT, allow_unavailable=True
    )
    device = state.require_device(address)
    # Trust is stored in `info`. Without it, the HID service is rejected (LibreELEC #6348).
    assert (device.bonded, device.trusted) == (True, True)
    assert await client.rejected_restores(adapter, report.written) == frozenset()
    await client.set_powered(adapter, True)
    await controller.wake()
    await until_reason(client, adapter, address, Reason.CONNECTED)
    await controller.wait_usable()


# One of the leaked keys that bluetoothd rejects (src/adapter.c, blocked_keys, since 5.53).
LEAKED_KEY = "BF01FB9D4EF3BC36D874F5394138684C"
REMOTE = Address("F0:F1:F2:F3:F4:F5")
REMOTE_INFO = """[General]
Name=Remote
Appearance=0x0180
AddressType=static
SupportedTechnologies=LE;
Trusted=true
Services=00001812-0000-1000-8000-00805f9b34fb;

[{group}]
Key={key}
Authenticated=0
EncSize=16
EDiv=0
Rand=0
"""


async def test_a_restored_bond_that_bluetoothd_rejects(
    client: Client, adapter: Adapter, bluetoothd: Bluetoothd
) -> None:
    """bluez #875, #1827: keys are lost after a restart."""
    good, bad = Address("F0:F1:F2:F3:F4:01"), Address("F0:F1:F2:F3:F4:02")
    keys = {good: "00112233445566778899AABBCCDDEEFF", bad: LEAKED_KEY}
    bonds = [
        Bond(
            adapter.address,
            device,
            {"info": REMOTE_INFO.format(group="LongTermKey", key=key).encode()},
        )
        for device, key in keys.items()
    ]
    await asyncio.to_thread(bluetoothd.stop)
    bluetoothd.forget()
    report = restore(STORAGE, adapter.address, bonds)
    assert report.written == {good, bad}
    await asyncio.to_thread(bluetoothd.start)

    def bonded(device: Address) -> bool:
        found = client.state.device(device, adapter.address)
        return found is not None and found.bonded

    # The deadline below always passes, so it is short. It must not include bluetoothd's start.
    await client.until(lambda _: bonded(good), TIMEOUT, allow_unavailable=True)
    rejected = await client.rejected_restores(adapter, report.written, deadline=8)
    assert rejected == {bad}

    snapshots = watch_bonds(STORAGE, adapter.address, bonded=bonded, quiet=0.5, max_wait=2)
    reported = [(await anext(snapshots)).bond.device]
    with pytest.raises(TimeoutError):
        async with asyncio.timeout(4):
            reported.append((await anext(snapshots)).bond.device)
    assert reported == [good]


async def test_a_bond_restored_while_bluetoothd_runs_is_not_used_until_it_restarts(
    client: Client, adapter: Adapter, bluetoothd: Bluetoothd
) -> None:
    key = "00112233445566778899AABBCCDDEEFF"
    keyless, complete = (
        Bond(adapter.address, REMOTE, {"info": REMOTE_INFO.format(group=group, key=key).encode()})
        for group in ("NoKey", "LongTermKey")
    )
    await asyncio.to_thread(bluetoothd.stop)
    bluetoothd.forget()
    report = restore(STORAGE, adapter.address, [keyless])
    assert set(report.refused) == {REMOTE}
    await asyncio.to_thread(bluetoothd.start)
    await client.until(lambda s: bool(s.adapters), TIMEOUT, allow_unavailable=True)
    assert restore(STORAGE, adapter.address, [complete]).written == {REMOTE}
    # Both calls are answered after the files were written.
    await client.set_powered(adapter, False)
    await client.set_powered(adapter, True)
    assert client.state.device(REMOTE) is None
    assert await client.rejected_restores(adapter, [REMOTE], deadline=1) == {REMOTE}
    await asyncio.to_thread(bluetoothd.restart)
    assert await client.rejected_restores(adapter, [REMOTE], deadline=20) == frozenset()


async def until_connectable(client: Client, adapter: Adapter) -> None:
    """Turn the adapter on and wait until bonded devices can connect.

    BlueZ before 5.79 has no `Connectable`. It keeps page scan on for the bonded devices.
    """
    await client.set_powered(adapter, True)
    expected = None if adapter.connectable is None else True
    await client.until(
        lambda s: s.require_adapter(adapter.address).connectable is expected, TIMEOUT
    )


async def test_a_controller_reconnects_after_a_power_cycle(
    client: Client, adapter: Adapter, dualsense: DualSense
) -> None:
    pad = await pair(client, adapter, dualsense)
    await until_reason(client, adapter, pad, Reason.CONNECTED)
    await client.set_powered(adapter, False)
    assert await until_reason(client, adapter, pad, Reason.ADAPTER_POWERED_OFF)
    await dualsense.wait_connected(False)
    await until_connectable(client, adapter)
    assert client.state.links[(adapter.address, pad)].reason is Reason.ADAPTER_POWERED_OFF
    await dualsense.wake()
    await until_reason(client, adapter, pad, Reason.CONNECTED)
