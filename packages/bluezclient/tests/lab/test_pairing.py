"""Pairing with the real bluetoothd: a BR/EDR gamepad and an LE remote."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Callable
from pathlib import Path
from typing import TYPE_CHECKING

import pytest
from bluezclient import (
    Adapter,
    AdapterMissing,
    AdapterUnpowered,
    Address,
    BluetoothdNotRunning,
    Client,
    DeviceGone,
    DeviceUnknown,
    PairingCanceled,
    PairingTimedOut,
    PairingWindow,
    Reason,
    classify,
    kernel_battery,
)
from bluezclient.storage import Bond, BondSnapshot, read_bond, watch_bonds

from .conftest import STORAGE, SYSTEM_BUS, BusMonitor, recorded_reasons

if TYPE_CHECKING:
    from harness.bluetooth.controllers import DualSense, Remote, SlowPad
    from harness.bluetooth.radio import Bluetoothd

pytestmark = pytest.mark.lab

TIMEOUT = 120.0
# Long enough to reach the step at which the gamepad stops, also on a busy emulated machine.
SHORT_TIMEOUT = 12.0
# The first versions of BlueZ that report disconnect reasons and have `Connectable`.
REPORTS_REASONS, HAS_CONNECTABLE = (5, 83), (5, 79)


async def until_reason(
    client: Client, adapter: Adapter, address: Address, *reasons: Reason
) -> Reason:
    key = (adapter.address, address)
    state = await client.until(lambda state: state.links[key].reason in reasons, TIMEOUT)
    return state.links[key].reason


async def complete_bond(client: Client, adapter: Adapter, address: Address) -> Bond:
    """Wait until the bond is complete, and return it."""

    def bonded(device: Address) -> bool:
        found = client.state.device(device, adapter.address)
        return found is not None and found.bonded

    async def first() -> BondSnapshot:
        async for snapshot in watch_bonds(STORAGE, adapter.address, bonded=bonded, max_wait=60):
            if snapshot.bond.device == address:
                return snapshot
        raise AssertionError("watch_bonds has ended")

    async with asyncio.timeout(TIMEOUT):
        snapshot = await first()
    assert snapshot.complete, snapshot.bond.missing
    return snapshot.bond


def bluez_version(adapter: Adapter) -> tuple[int, int]:
    """Return the version of bluetoothd, which all tested versions report."""
    assert adapter.bluez_version is not None
    return adapter.bluez_version


# What the gamepad does, and the reason that the client then reports. After `close_hid`, the host
# closes the idle connection, as with a DualShock 4 (bazzite #4929).
STEPS_OF_A_DAY = (
    ("sleep", Reason.DISCONNECTED_BY_DEVICE),
    ("wake", Reason.CONNECTED),
    ("vanish", Reason.ASLEEP),
    ("wake", Reason.CONNECTED),
    ("close_hid", Reason.DISCONNECTED_BY_HOST),
    ("wake", Reason.CONNECTED),
)


async def test_pair_use_and_unpair_a_gamepad(
    client: Client,
    adapter: Adapter,
    dualsense: DualSense,
    monitor: BusMonitor,
    reported_reason: Callable[[Reason], Reason],
) -> None:
    """The second connection has event nodes like the first one (bluez #771, #777)."""
    from harness.bluetooth import inputs

    pad = Address(dualsense.address)
    await dualsense.advertise()
    async with client.pairing_window(adapter) as window:
        device = await window.pair(pad, deadline=TIMEOUT)
        assert [seen.kind for seen in window.seen if seen.address == pad] == ["gamepad"]
    assert (device.bonded, device.trusted, device.modalias) == (True, True, "usb:v054Cp0CE6d0100")
    assert classify.profile_flags(device.uuids) >= {"input"}
    # In a pairing with a LinkKey, Bonded becomes true before Paired. Trusted is set after both.
    recorded = monitor.calls_and_changes(device.path)
    order = ["RegisterAgent", "StartDiscovery", "StopDiscovery", "Pair"]
    order += ["Bonded=True", "Paired=True", "Set Trusted=True", "UnregisterAgent"]
    assert [recorded.index(word) for word in order] == sorted(
        recorded.index(word) for word in order
    )

    await dualsense.wait_usable()
    bond = await complete_bond(client, adapter, pad)
    assert bond.key_groups == {"LinkKey"}
    await until_reason(client, adapter, pad, Reason.CONNECTED)
    first = await asyncio.to_thread(inputs.wait_for, pad.colons, 3)
    battery = await asyncio.to_thread(kernel_battery, pad)
    assert battery is not None

    last = reported_reason(Reason.DISCONNECTED_BY_REQUEST)
    steps = [(action, reported_reason(reason)) for action, reason in STEPS_OF_A_DAY]
    with recorded_reasons(client, adapter, pad) as reasons:
        for action, reason in steps:
            await getattr(dualsense, action)()
            await until_reason(client, adapter, pad, reason)
            if action == "wake":
                nodes = await asyncio.to_thread(inputs.wait_for, pad.colons, 3)
                assert {node.name for node in nodes} == {node.name for node in first}
        await client.disconnect(pad)
        await until_reason(client, adapter, pad, last)
    assert reasons == [Reason.CONNECTED, *(reason for _, reason in steps), last]

    await dualsense.wake()
    await until_reason(client, adapter, pad, Reason.CONNECTED)
    await client.unpair(adapter, pad)
    assert client.state.device(pad) is None
    await until_reason(client, adapter, pad, Reason.BOND_REMOVED)
    assert read_bond(STORAGE, adapter.address, pad) is None
    recorded = monitor.calls_and_changes(device.path)
    assert (recorded.count("CancelPairing"), recorded.count("Connect")) == (0, 1)


async def test_a_connected_gamepad_is_paired_again_only_after_it_has_disconnected(
    client: Client, adapter: Adapter, dualsense: DualSense, monitor: BusMonitor
) -> None:
    """While it is connected, it is also discoverable, unlike most gamepads.

    The calls show that it is paired again. The keys do not, because btvirt gives every BR/EDR
    pairing the same key (BlueZ `emulator/btdev.c`, LINK_KEY_DUMMY).
    """
    pad = Address(dualsense.address)
    await dualsense.advertise()
    async with client.pairing_window(adapter) as window:
        await window.pair(pad, deadline=TIMEOUT)
        await dualsense.wait_usable()
        pairing = asyncio.create_task(window.pair(pad, deadline=TIMEOUT))
        await asyncio.sleep(10)
        assert client.state.require_device(pad).connected
        await dualsense.sleep()
        await asyncio.sleep(10)
        assert client.state.require_device(pad).bonded
        await dualsense.advertise()
        device = await pairing
    assert (device.bonded, device.trusted) == (True, True)
    recorded = monitor.calls_and_changes(device.path)
    calls = [call for call in recorded if call in ("Pair", "RemoveDevice")]
    assert calls == ["Pair", "RemoveDevice", "Pair"]


@pytest.fixture
async def without_kernel(bluetoothd: object) -> AsyncIterator[Client]:
    """A client that reads no reasons from the kernel, like one without CAP_NET_ADMIN."""
    async with Client.open(SYSTEM_BUS, kernel_reasons=False, call_deadline=30) as client:
        yield client


async def test_pair_use_and_unpair_an_le_remote(
    client: Client,
    without_kernel: Client,
    adapter: Adapter,
    remote: Remote,
    reported_reason: Callable[[Reason], Reason],
) -> None:
    requested = reported_reason(Reason.DISCONNECTED_BY_REQUEST)
    address = Address(remote.address)
    await remote.advertise()
    async with client.pairing_window(adapter) as window:
        device = await window.pair(address, deadline=TIMEOUT)
    assert (device.bonded, device.trusted, device.address_type) == (True, True, "random")
    state = await client.until(
        lambda s: (
            s.require_device(address).battery is not None
            and s.require_device(address).services_resolved
        ),
        TIMEOUT,
    )
    battery = state.require_device(address).battery
    assert battery is not None
    assert battery.percentage == 55
    bond = await complete_bond(client, adapter, address)
    assert "PeripheralLongTermKey" in bond.key_groups or "LongTermKey" in bond.key_groups
    await remote.wait_usable()
    with (
        recorded_reasons(client, adapter, address) as reasons,
        recorded_reasons(without_kernel, adapter, address) as reported,
    ):
        await remote.sleep()
        await until_reason(client, adapter, address, Reason.DISCONNECTED_BY_DEVICE)
        await remote.wake()
        await until_reason(client, adapter, address, Reason.CONNECTED)
        await remote.wait_usable()
        await client.disconnect(address)
        await until_reason(client, adapter, address, requested)
        await remote.wait_connected(False)
        await remote.wake()
        await until_reason(client, adapter, address, Reason.CONNECTED)
        await until_reason(without_kernel, adapter, address, Reason.CONNECTED)
    gone = Reason.DISCONNECTED_BY_DEVICE
    assert reasons == [Reason.CONNECTED, gone, Reason.CONNECTED, requested, Reason.CONNECTED]
    reported_by_bluetoothd = bluez_version(adapter) >= REPORTS_REASONS
    gone, requested = (
        (Reason.DISCONNECTED_BY_DEVICE, Reason.DISCONNECTED_BY_HOST)
        if reported_by_bluetoothd
        else (Reason.UNSPECIFIED, Reason.UNSPECIFIED)
    )
    assert reported == [Reason.CONNECTED, gone, Reason.CONNECTED, requested, Reason.CONNECTED]
    await client.unpair(adapter, address)
    assert read_bond(STORAGE, adapter.address, address) is None


async def test_a_device_that_is_not_in_range(client: Client, adapter: Adapter) -> None:
    """Also checks that `Connectable` exists exactly in the versions of BlueZ that should have it."""
    assert (adapter.connectable is not None) == (bluez_version(adapter) >= HAS_CONNECTABLE)
    async with client.pairing_window(adapter) as window:
        with pytest.raises(DeviceUnknown):
            await window.pair(Address("12:34:56:78:9A:BC"), deadline=5)
    assert not list(client.state.devices_of(adapter.address))


@pytest.fixture
async def slow(
    request: pytest.FixtureRequest, logs: Path, virtual_radios: object
) -> AsyncIterator[SlowPad]:
    """A gamepad that stops answering at the step given by the parameter."""
    from harness.bluetooth.controllers import SlowPad

    async with SlowPad(logs, request.param) as pad:
        yield pad


async def start_pairing(
    client: Client, window: PairingWindow, slow: SlowPad, deadline: float
) -> asyncio.Task[object]:
    """Start a pairing and wait until the gamepad has stopped answering.

    The deadline starts when the gamepad is in range.
    """
    pad = Address(slow.address)
    await slow.advertise()
    await client.until(lambda s: s.device(pad) is not None, TIMEOUT)
    pairing = asyncio.ensure_future(window.pair(pad, deadline=deadline))
    stuck = asyncio.ensure_future(slow.wait_stuck(TIMEOUT))
    await asyncio.wait({pairing, stuck}, return_when=asyncio.FIRST_COMPLETED)
    if not stuck.done():
        stuck.cancel()
        if deadline < TIMEOUT and isinstance(pairing.exception(), PairingTimedOut):
            pytest.skip(f"this machine needs more than {deadline} s to reach the gamepad's step")
    assert not pairing.done()
    await stuck
    return pairing


def remains(client: Client, adapter: Adapter, address: Address) -> tuple[bool, bool, bool]:
    """Whether the device has an object, is bonded and trusted, and has a key on disk."""
    device = client.state.device(address)
    bond = read_bond(STORAGE, adapter.address, address)
    trusted = device is not None and device.bonded and device.trusted
    return device is not None, trusted, bond is not None and bool(bond.key_groups)


NOTHING, TRUSTED_BOND = (False, False, False), (True, True, True)
STEPS = pytest.mark.parametrize(
    ("slow", "result"),
    [
        pytest.param("link", NOTHING, id="before the connection"),
        pytest.param("bond", NOTHING, id="before the bond"),
        pytest.param("services", TRUSTED_BOND, id="after the bond, before the reply"),
    ],
    indirect=["slow"],
)


@STEPS
async def test_a_cancelled_pairing_leaves_nothing_or_a_trusted_bond(
    client: Client, adapter: Adapter, slow: SlowPad, result: tuple[bool, bool, bool]
) -> None:
    pad = Address(slow.address)
    async with client.pairing_window(adapter) as window:
        pairing = await start_pairing(client, window, slow, TIMEOUT)
        if result == TRUSTED_BOND:
            await client.until(lambda s: s.require_device(pad).bonded, TIMEOUT)
        pairing.cancel()
        await asyncio.wait({pairing})
        assert pairing.cancelled()
        await client.until(lambda _: remains(client, adapter, pad) == result, TIMEOUT)


@STEPS
async def test_a_pairing_at_its_deadline_leaves_nothing_or_a_trusted_bond(
    client: Client, adapter: Adapter, slow: SlowPad, result: tuple[bool, bool, bool]
) -> None:
    pad = Address(slow.address)
    async with client.pairing_window(adapter) as window:
        pairing = await start_pairing(client, window, slow, SHORT_TIMEOUT)
        await asyncio.wait({pairing})
        if result == TRUSTED_BOND:
            assert pairing.exception() is None
        else:
            assert isinstance(pairing.exception(), PairingTimedOut)
        await client.until(lambda _: remains(client, adapter, pad) == result, TIMEOUT)


@pytest.mark.parametrize("slow", ["bond"], indirect=True)
@pytest.mark.parametrize("end", ["stop", "kill"])
async def test_bluetoothd_ends_during_a_pairing(
    client: Client, adapter: Adapter, slow: SlowPad, bluetoothd: Bluetoothd, end: str
) -> None:
    """The pairing fails, and the window opens again when bluetoothd has restarted."""
    pad = Address(slow.address)
    async with client.pairing_window(adapter) as window:
        pairing = await start_pairing(client, window, slow, TIMEOUT)
        await asyncio.to_thread(getattr(bluetoothd, end))
        await asyncio.wait({pairing}, timeout=30)
        # After SIGTERM bluetoothd turns the adapters off and removes the devices before it exits.
        clean = (AdapterUnpowered, AdapterMissing, DeviceGone, PairingCanceled)
        assert isinstance(
            pairing.exception(),
            (BluetoothdNotRunning, *clean) if end == "stop" else BluetoothdNotRunning,
        )
        state = await client.until(lambda s: not s.available, 30, allow_unavailable=True)
        assert not state.devices
        assert not window.open
        # Otherwise the kernel would finish the pairing, and the restarted bluetoothd would find a
        # bond.
        await slow.sleep()
        await slow.wait_connected(False)
        await slow.resume()
        await asyncio.to_thread(bluetoothd.start)
        await client.until(
            lambda s: s.adapter(adapter.address) is not None, 60, allow_unavailable=True
        )
        await client.set_powered(adapter, True)
        await window.until_open(60)
        await slow.advertise()
        device = await window.pair(pad, deadline=TIMEOUT)
        assert (device.bonded, device.trusted) == (True, True)
