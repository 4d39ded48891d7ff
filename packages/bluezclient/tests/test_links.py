"""The reason of each link, as it changes over time."""

from __future__ import annotations

import asyncio

import pytest
from bluezclient import Address, Client, Link, Reason
from bluezclient._connection.mgmt import Disconnection
from bluezclient._properties import DEVICE
from bluezclient._reasons import DisconnectCause
from bluezclient.testing import FakeBluez, LoopbackBroker

from .conftest import ADAPTER, PAD, restart

pytestmark = pytest.mark.looptime

SPEAKER = Address("11:22:33:44:55:66")
AUDIO = "0000110b-0000-1000-8000-00805f9b34fb"


async def linked(client: Client, fake: FakeBluez, hci0: str, address: Address = PAD) -> str:
    """Add a connected, bonded gamepad, or a speaker if another address is given."""
    kind = {"Class": 0x002508} if address == PAD else {"Class": 0x240404, "UUIDs": [AUDIO]}
    path = fake.add_device(hci0, address, **kind)
    fake.connect_device(path)
    await client.until(lambda state: path in state.devices and state.devices[path].connected, 1)
    return path


def link(client: Client, address: Address = PAD) -> Link:
    return client.state.links[(ADAPTER, address)]


async def settle() -> None:
    await asyncio.sleep(0.01)


@pytest.mark.parametrize(
    ("cause", "address", "reason"),
    [
        ("Timeout", PAD, Reason.ASLEEP),
        ("Timeout", SPEAKER, Reason.LINK_LOST),
        ("Remote", PAD, Reason.DISCONNECTED_BY_DEVICE),
        ("Local", PAD, Reason.DISCONNECTED_BY_HOST),
        ("Authentication", PAD, Reason.AUTHENTICATION_FAILED),
        ("Suspend", PAD, Reason.HOST_SUSPENDED),
        ("Unknown", PAD, Reason.UNSPECIFIED),
        ("AddedLater", PAD, Reason.UNSPECIFIED),
        (None, PAD, Reason.UNSPECIFIED),
    ],
)
async def test_the_reported_cause_gives_the_reason(
    client: Client,
    fake_bluez: FakeBluez,
    hci0: str,
    cause: str | None,
    address: Address,
    reason: Reason,
) -> None:
    path = await linked(client, fake_bluez, hci0, address)
    assert link(client, address).reason is Reason.CONNECTED
    fake_bluez.disconnect_device(path, cause)
    await settle()
    assert (link(client, address).connected, link(client, address).reason) == (False, reason)
    fake_bluez.connect_device(path)
    await settle()
    assert link(client, address).connected is True


async def test_a_requested_disconnection_differs_from_one_by_the_host(
    client: Client, fake_bluez: FakeBluez, hci0: str
) -> None:
    path = await linked(client, fake_bluez, hci0)
    await client.disconnect(PAD)
    await settle()
    assert link(client).reason is Reason.DISCONNECTED_BY_REQUEST
    fake_bluez.connect_device(path)
    await asyncio.sleep(6)
    fake_bluez.disconnect_device(path, "Local")
    await settle()
    assert link(client).reason is Reason.DISCONNECTED_BY_HOST


async def test_two_timeouts_at_once_are_reported_as_lost_links(
    client: Client, fake_bluez: FakeBluez, hci0: str
) -> None:
    pad = await linked(client, fake_bluez, hci0)
    speaker = await linked(client, fake_bluez, hci0, SPEAKER)
    fake_bluez.disconnect_device(pad, "Timeout")
    await settle()
    assert link(client).reason is Reason.ASLEEP
    await asyncio.sleep(1)
    fake_bluez.disconnect_device(speaker, "Timeout")
    await settle()
    assert link(client).reason is Reason.LINK_LOST


@pytest.mark.parametrize("cause", ["Local", "Remote", "Unknown", None])
async def test_power_off_stays_the_reason_only_for_the_links_that_it_ended(
    client: Client, fake_bluez: FakeBluez, hci0: str, cause: str | None
) -> None:
    await linked(client, fake_bluez, hci0)
    asleep = await linked(client, fake_bluez, hci0, SPEAKER)
    fake_bluez.disconnect_device(asleep, "Remote")
    await asyncio.sleep(5)
    fake_bluez.power(hci0, on=False, cause=cause)
    await settle()
    assert link(client).reason is link(client, SPEAKER).reason is Reason.ADAPTER_POWERED_OFF
    fake_bluez.power(hci0, on=True)
    await settle()
    assert link(client).reason is Reason.ADAPTER_POWERED_OFF
    assert link(client, SPEAKER).reason is Reason.DISCONNECTED_BY_DEVICE


async def test_a_requested_disconnection_before_power_off_keeps_its_reason(
    client: Client, fake_bluez: FakeBluez, hci0: str
) -> None:
    await linked(client, fake_bluez, hci0)
    await client.disconnect(PAD)
    await asyncio.sleep(1)
    fake_bluez.power(hci0, on=False)
    await asyncio.sleep(1)
    fake_bluez.power(hci0, on=True)
    await settle()
    assert link(client).reason is Reason.DISCONNECTED_BY_REQUEST


@pytest.mark.parametrize("cause", ["Local", "Remote", "Unknown", None])
async def test_a_link_that_ended_with_bluetoothd_has_no_specific_reason(
    client: Client, fake_bluez: FakeBluez, broker: LoopbackBroker, hci0: str, cause: str | None
) -> None:
    await linked(client, fake_bluez, hci0)
    fake_bluez.stop(cause=cause)
    broker.release("org.bluez")
    await settle()
    assert link(client).reason is Reason.BLUETOOTH_UNAVAILABLE
    await restart(fake_bluez, broker)
    fake_bluez.add_device(fake_bluez.add_adapter(ADAPTER), PAD)
    await client.until(lambda state: state.device(PAD) is not None, 1, allow_unavailable=True)
    assert link(client).reason is Reason.UNSPECIFIED


@pytest.mark.parametrize(
    ("cause", "reason"),
    [("Remote", Reason.DISCONNECTED_BY_DEVICE), ("Local", Reason.DISCONNECTED_BY_HOST)],
)
async def test_a_link_that_ended_before_bluetoothd_was_killed_keeps_its_reason(
    client: Client,
    fake_bluez: FakeBluez,
    broker: LoopbackBroker,
    hci0: str,
    cause: str,
    reason: Reason,
) -> None:
    path = await linked(client, fake_bluez, hci0)
    fake_bluez.disconnect_device(path, cause)
    await asyncio.sleep(1)
    fake_bluez.crash()
    broker.release("org.bluez")
    await settle()
    await restart(fake_bluez, broker)
    fake_bluez.add_device(fake_bluez.add_adapter(ADAPTER), PAD)
    await client.until(lambda state: state.device(PAD) is not None, 1, allow_unavailable=True)
    assert link(client).reason is reason


# In floats, 7.38234 + 2 - 7.38234 is less than 2, and 7.1 + 2 - 7.1 is not.
@pytest.mark.parametrize("vanishes_at", [7.1, 7.38234])
async def test_a_vanished_device_counts_as_unpaired_after_two_seconds(
    client: Client, fake_bluez: FakeBluez, hci0: str, vanishes_at: float
) -> None:
    path = await linked(client, fake_bluez, hci0)
    await asyncio.sleep(vanishes_at - asyncio.get_running_loop().time())
    fake_bluez.disconnect_device(path, "Remote")
    fake_bluez.remove(path)
    await asyncio.sleep(1.9)
    assert link(client).reason is Reason.DISCONNECTED_BY_DEVICE
    await asyncio.sleep(0.2)
    assert link(client).reason is Reason.BOND_REMOVED


async def test_a_device_that_returns_within_two_seconds_was_not_unpaired(
    client: Client, fake_bluez: FakeBluez, hci0: str
) -> None:
    path = await linked(client, fake_bluez, hci0)
    fake_bluez.remove(path)
    await asyncio.sleep(1)
    fake_bluez.add_device(hci0, PAD)
    await asyncio.sleep(3)
    assert link(client).reason is Reason.UNSPECIFIED


async def test_the_key_is_missing_after_three_authentication_failures(
    client: Client, fake_bluez: FakeBluez, hci0: str
) -> None:
    """bluez #433; the bond is kept."""
    path = await linked(client, fake_bluez, hci0)
    missing = []
    for _ in range(3):
        fake_bluez.connect_device(path)
        await asyncio.sleep(20)
        fake_bluez.disconnect_device(path, "Authentication")
        await settle()
        missing.append(link(client).key_missing)
    assert missing == [False, False, True]
    assert client.state.devices[path].bonded
    fake_bluez.connect_device(path)
    await asyncio.sleep(20)
    fake_bluez.disconnect_device(path, "Remote")
    await settle()
    assert not link(client).key_missing


async def test_a_device_that_was_paired_again_has_its_key(
    client: Client, fake_bluez: FakeBluez, hci0: str
) -> None:
    """An LE device stays connected after its pairing, so no disconnection shows that the key works."""
    path = await linked(client, fake_bluez, hci0)
    for _ in range(3):
        fake_bluez.connect_device(path)
        fake_bluez.disconnect_device(path, "Authentication")
        await settle()
    assert link(client).key_missing
    await client.unpair(ADAPTER, PAD)
    await linked(client, fake_bluez, hci0)
    assert not link(client).key_missing


async def test_a_device_that_refuses_its_key_and_hangs_up_in_turns_has_deleted_it(
    client: Client, fake_bluez: FakeBluez, hci0: str
) -> None:
    path = await linked(client, fake_bluez, hci0)
    for cause in ("Authentication", "Remote", "Authentication"):
        fake_bluez.connect_device(path)
        await asyncio.sleep(1)
        fake_bluez.disconnect_device(path, cause)
        await settle()
    assert link(client).key_missing


async def test_three_short_sessions_within_a_minute_are_flapping(
    client: Client, fake_bluez: FakeBluez, hci0: str
) -> None:
    """bluez #917, xpadneo #166."""
    path = await linked(client, fake_bluez, hci0)
    flapping = []
    for _ in range(3):
        fake_bluez.connect_device(path)
        await asyncio.sleep(5)
        fake_bluez.disconnect_device(path, "Timeout")
        await settle()
        flapping.append(link(client).flapping)
    assert flapping == [False, False, True]
    await asyncio.sleep(61)
    assert not link(client).flapping


async def test_a_device_that_was_only_in_range_has_no_link(
    client: Client, fake_bluez: FakeBluez, hci0: str
) -> None:
    fake_bluez.add_device(hci0, PAD, Paired=False, Bonded=False)
    await client.until(lambda state: state.device(PAD) is not None, 1)
    assert client.state.link(client.state.require_device(PAD)) is None


@pytest.mark.parametrize("kernel_first", [True, False])
async def test_the_cause_from_the_kernel_is_used_if_bluetoothd_reports_none(
    client: Client, fake_bluez: FakeBluez, hci0: str, kernel_first: bool
) -> None:
    """BlueZ up to 5.82. Events from the kernel and from D-Bus can arrive in any order."""
    path = await linked(client, fake_bluez, hci0)
    event = Disconnection(0, PAD, DisconnectCause.TIMEOUT)
    if kernel_first:
        client._disconnected(event)
    fake_bluez.change(path, DEVICE, Connected=False)
    await settle()
    if not kernel_first:
        client._disconnected(event)
    await settle()
    assert link(client).reason is Reason.ASLEEP


async def test_since_is_the_time_at_which_the_reason_changed(
    client: Client, fake_bluez: FakeBluez, hci0: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    clock = [1000.0]
    monkeypatch.setattr("time.time", lambda: clock[0])
    path = await linked(client, fake_bluez, hci0)
    clock[0] = 2000.0
    fake_bluez.disconnect_device(path, "Timeout")
    await settle()
    assert (link(client).reason, link(client).since) == (Reason.ASLEEP, 2000.0)
    clock[0] = 3000.0
    fake_bluez.change(path, DEVICE, Alias="x")
    await settle()
    assert link(client).since == 2000.0
