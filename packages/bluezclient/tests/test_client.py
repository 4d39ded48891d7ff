"""The client with the fake bluetoothd: state, methods, and restarts of bluetoothd and the bus."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable

import pytest
from bluezclient import (
    AdapterBlocked,
    AdapterMissing,
    AdapterUnpowered,
    Address,
    Availability,
    BluetoothdNotRunning,
    BusLost,
    CallFailed,
    Client,
    DeadlineExceeded,
    DeviceAmbiguous,
    DeviceInitiatesConnection,
    DeviceUnknown,
    NotBonded,
    PermissionDenied,
    Reason,
    State,
)
from bluezclient._connection.bus import Connection
from bluezclient._properties import ADAPTER as ADAPTER1
from bluezclient._properties import BATTERY, DEVICE, INPUT
from bluezclient.testing import FakeBluez, LoopbackBroker
from dbus_fast import Message, Variant

from .conftest import ADAPTER, PAD, restart

pytestmark = pytest.mark.looptime


async def settle() -> None:
    """Let all sent messages arrive."""
    await asyncio.sleep(0.01)


# -- the state ---------------------------------------------------------------------------------


async def test_the_client_subscribes_before_it_requests_the_objects(
    broker: LoopbackBroker, fake_bluez: FakeBluez
) -> None:
    fake_bluez.add_adapter(ADAPTER)
    await settle()
    before = len(broker.messages)
    async with Client.open(connect=broker.connect) as client:
        await client.until(lambda state: state.available, 1, allow_unavailable=True)
    calls = [message.member for message in broker.messages[before:] if message.destination]
    assert calls[:4] == ["AddMatch", "AddMatch", "GetNameOwner", "GetManagedObjects"]


async def test_signals_that_arrive_before_the_objects_are_ignored(
    broker: LoopbackBroker, fake_bluez: FakeBluez
) -> None:
    hci0 = fake_bluez.add_adapter(ADAPTER, Alias="old")
    fake_bluez.delay_signals()
    fake_bluez.change(hci0, ADAPTER1, Alias="new")
    seen: list[str] = []
    async with Client.open(connect=broker.connect) as client:
        client.subscribe(lambda state: seen.extend(a.alias for a in state.adapters.values()))
        await settle()
        assert client.state.adapters[hci0].alias == "new"
        fake_bluez.release_signals()
        fake_bluez.change(hci0, ADAPTER1, Alias="newest")
        await settle()
        assert client.state.adapters[hci0].alias == "newest"


async def test_a_signal_from_another_sender_is_ignored(
    client: Client, broker: LoopbackBroker, hci0: str
) -> None:
    impostor = await broker.connect()
    body = [ADAPTER1, {"Powered": Variant("b", False)}, []]
    properties = "org.freedesktop.DBus.Properties"
    impostor.send(Message.new_signal(hci0, properties, "PropertiesChanged", "sa{sv}as", body))
    await settle()
    assert client.state.adapters[hci0].powered


async def test_interfaces_are_added_and_removed_one_by_one(
    client: Client, fake_bluez: FakeBluez, hci0: str
) -> None:
    path = fake_bluez.add_device(hci0, PAD)
    fake_bluez.announce(path, {BATTERY: {"Percentage": 55}})
    fake_bluez.announce(path, {INPUT: {"ReconnectMode": "device"}})
    await settle()
    device = client.state.devices[path]
    assert device.battery is not None
    assert (device.battery.percentage, device.reconnect_mode) == (55, "device")
    fake_bluez.remove(path, [BATTERY])
    await settle()
    assert client.state.devices[path].battery is None
    assert client.state.devices[path].bonded


async def test_an_invalidated_property_is_removed(
    client: Client, fake_bluez: FakeBluez, hci0: str
) -> None:
    path = fake_bluez.add_device(hci0, PAD, RSSI=-40)
    await client.until(lambda state: path in state.devices, 1)
    assert client.state.devices[path].rssi == -40
    fake_bluez.change(path, DEVICE, ("RSSI",))
    await client.until(lambda state: state.devices[path].rssi is None, 1)


async def test_bonded_is_read_again_when_paired_becomes_false(
    client: Client, fake_bluez: FakeBluez, hci0: str
) -> None:
    """bluetoothd sends no signal when `Bonded` becomes false."""
    path = fake_bluez.add_device(hci0, PAD)
    await client.until(lambda state: path in state.devices, 1)
    fake_bluez.change(path, DEVICE, Paired=False, Bonded=False)
    state = await client.until(lambda state: not state.devices[path].bonded, 1)
    assert state.links[(ADAPTER, PAD)].reason is Reason.BOND_REMOVED


async def test_a_device_whose_address_changes_stays_the_same_device(
    client: Client, fake_bluez: FakeBluez, hci0: str
) -> None:
    """bluez #1079, #2466, #379, #282: after a suspend the private address has changed."""
    identity = Address("C0:AB:51:33:B7:12")
    path = fake_bluez.add_device(hci0, PAD, AddressType="random", Connected=True)
    await client.until(lambda state: path in state.devices, 1)
    fake_bluez.change(path, DEVICE, Address=identity.colons)
    state = await client.until(lambda state: state.device(identity) is not None, 1)
    assert state.device(PAD) is None
    assert list(state.links) == [(ADAPTER, identity)]


async def test_an_adapter_with_another_index_is_the_same_adapter(
    client: Client, fake_bluez: FakeBluez, hci0: str
) -> None:
    """home-assistant/core #151283."""
    fake_bluez.add_device(hci0, PAD)
    await client.until(lambda state: state.device(PAD) is not None, 1)
    fake_bluez.unplug(hci0)
    state = await client.until(lambda state: not state.adapters, 1)
    assert state.links[(ADAPTER, PAD)].reason is Reason.ADAPTER_REMOVED
    hci1 = fake_bluez.add_adapter(ADAPTER, 1)
    fake_bluez.add_device(hci1, PAD)
    state = await client.until(lambda state: state.device(PAD) is not None, 1)
    assert state.require_adapter(ADAPTER).path == hci1
    assert state.links[(ADAPTER, PAD)].reason is Reason.NEVER_CONNECTED


async def test_unknown_properties_and_those_of_a_wrong_type_are_kept_in_extra(
    client: Client, fake_bluez: FakeBluez, hci0: str
) -> None:
    path = fake_bluez.add_device(
        hci0, PAD, Novelty=Variant("u", 7), RSSI=Variant("s", "loud"), Trusted=Variant("s", "yes")
    )
    state = await client.until(lambda state: path in state.devices, 1)
    device = state.devices[path]
    assert (device.rssi, device.trusted) == (None, False)
    assert dict(device.extra) == {"Novelty": 7, "RSSI": "loud", "Trusted": "yes"}


async def test_a_device_without_a_valid_address_is_ignored(
    client: Client, fake_bluez: FakeBluez, hci0: str
) -> None:
    path = fake_bluez.add_device(hci0, PAD, Address=Variant("s", "not an address"))
    other = fake_bluez.add_device(hci0, Address("11:22:33:44:55:66"))
    state = await client.until(lambda state: other in state.devices, 1)
    assert path not in state.devices


async def test_merged_and_delayed_signals_lead_to_the_same_state(
    client: Client, fake_bluez: FakeBluez, hci0: str
) -> None:
    path = fake_bluez.add_device(hci0, PAD)
    await settle()
    fake_bluez.delay_signals()
    fake_bluez.connect_device(path)
    fake_bluez.disconnect_device(path)
    fake_bluez.change(path, DEVICE, Alias="Pad")
    await settle()
    assert client.state.devices[path].alias != "Pad"
    fake_bluez.release_signals(merge=True)
    await settle()
    assert client.state.devices[path].alias == "Pad"
    assert not client.state.devices[path].connected


async def test_a_failing_subscriber_does_not_affect_the_others(
    client: Client, fake_bluez: FakeBluez, hci0: str, caplog: pytest.LogCaptureFixture
) -> None:
    received: list[State] = []

    def fail(_: State) -> None:
        raise RuntimeError("an error of the subscriber")

    client.subscribe(fail)
    unsubscribe = client.subscribe(received.append)
    fake_bluez.change(hci0, ADAPTER1, Alias="x")
    await settle()
    assert [state.adapters[hci0].alias for state in received] == ["x"]
    assert "a subscriber to the state of bluetoothd failed" in caplog.text
    unsubscribe()
    fake_bluez.change(hci0, ADAPTER1, Alias="y")
    await settle()
    assert len(received) == 1


async def test_states_yields_the_newest_state_and_skips_older_ones(
    client: Client, fake_bluez: FakeBluez, hci0: str
) -> None:
    states = client.states()
    assert (await anext(states)).adapters[hci0].alias == "host"
    for alias in ("a", "b", "c"):
        fake_bluez.change(hci0, ADAPTER1, Alias=alias)
    await settle()
    assert (await anext(states)).adapters[hci0].alias == "c"
    await states.aclose()  # type: ignore[attr-defined]


# -- restarts and failures ---------------------------------------------------------------------


@pytest.mark.parametrize("loss", ["owner", "bus"])
async def test_waits_and_calls_fail_at_once_when_bluetoothd_or_the_bus_fails(
    client: Client, fake_bluez: FakeBluez, broker: LoopbackBroker, hci0: str, loss: str
) -> None:
    """bleak #1176, #942, #1737: callers hung after the bus had failed."""
    loop = asyncio.get_running_loop()
    fake_bluez.hang_next("Set Alias")
    waits = [
        asyncio.ensure_future(client.until(lambda state: False, 60)),
        asyncio.ensure_future(client.set_adapter_alias(ADAPTER, "x")),
    ]
    await settle()
    instant = loop.time()
    if loss == "owner":
        fake_bluez.crash()
        broker.release("org.bluez")
    else:
        broker.stop()
    done, _ = await asyncio.wait(waits)
    assert loop.time() == instant
    expected = BluetoothdNotRunning if loss == "owner" else BusLost
    assert [type(wait.exception()) for wait in waits] == [expected, expected]
    assert len(done) == 2


@pytest.mark.parametrize(
    ("loss", "availability"),
    [("owner", Availability.NOT_RUNNING), ("bus", Availability.BUS_LOST)],
)
async def test_the_state_is_unavailable_and_empty_until_bluetoothd_returns(
    client: Client,
    fake_bluez: FakeBluez,
    broker: LoopbackBroker,
    hci0: str,
    loss: str,
    availability: Availability,
) -> None:
    """signalk-server #3049, blueferry PR#25: a restart left stale objects."""
    fake_bluez.add_device(hci0, PAD, Connected=True)
    await client.until(lambda state: state.device(PAD) is not None, 1)
    fake_bluez.crash()
    if loss == "owner":
        broker.release("org.bluez")
    else:
        broker.stop()
    state = await client.until(lambda state: not state.available, 1, allow_unavailable=True)
    assert (state.availability, dict(state.adapters), dict(state.devices)) == (availability, {}, {})
    link = state.links[(ADAPTER, PAD)]
    assert (link.connected, link.reason) == (None, Reason.BLUETOOTH_UNAVAILABLE)
    with pytest.raises((BluetoothdNotRunning, BusLost)):
        await client.until(lambda state: True, 1)

    broker.start()
    await restart(fake_bluez, broker)
    path = fake_bluez.add_device(fake_bluez.add_adapter(ADAPTER), PAD)
    state = await client.until(lambda state: path in state.devices, 30, allow_unavailable=True)
    assert state.links[(ADAPTER, PAD)].reason is Reason.UNSPECIFIED


async def test_the_client_waits_for_bluetoothd_to_start(
    broker: LoopbackBroker,
) -> None:
    async with Client.open(connect=broker.connect) as client:
        assert client.state.availability is Availability.NOT_RUNNING
        fake = FakeBluez(await broker.connect())
        fake.add_adapter(ADAPTER)
        await settle()
        broker.own(fake.bus, "org.bluez")  # type: ignore[arg-type]
        await client.until(
            lambda state: state.adapter(ADAPTER) is not None, 1, allow_unavailable=True
        )
        fake.crash()


async def test_bluetoothd_is_found_if_it_starts_right_after_the_client_has_asked_for_it(
    broker: LoopbackBroker, monkeypatch: pytest.MonkeyPatch
) -> None:
    fake = FakeBluez(await broker.connect())
    fake.add_adapter(ADAPTER)
    ask = Connection.owner

    async def ask_and_start(connection: Connection, name: str) -> str | None:
        owner = await ask(connection, name)
        broker.own(fake.bus, "org.bluez")  # type: ignore[arg-type]
        await settle()
        return owner

    monkeypatch.setattr(Connection, "owner", ask_and_start)
    async with Client.open(connect=broker.connect) as client:
        await settle()
        assert client.state.availability is Availability.AVAILABLE
        fake.crash()


async def test_the_client_waits_for_the_bus_to_start(broker: LoopbackBroker) -> None:
    broker.stop()
    async with Client.open(connect=broker.connect) as client:
        assert client.state.availability is Availability.BUS_LOST
        assert "the bus is stopped" in client.state.detail
        broker.start()
        await client.until(
            lambda state: state.availability is Availability.NOT_RUNNING, 30, allow_unavailable=True
        )


async def test_a_bus_that_denies_access() -> None:
    async def connect() -> LoopbackBroker:
        raise PermissionError(13, "Permission denied")

    async with Client.open(connect=connect) as client:  # type: ignore[arg-type]
        assert client.state.availability is Availability.PERMISSION_DENIED
        with pytest.raises(PermissionDenied):
            await client.set_powered(ADAPTER, True)


async def test_a_bus_policy_that_denies_calls_to_bluetoothd(
    broker: LoopbackBroker, fake_bluez: FakeBluez
) -> None:
    denied = "org.freedesktop.DBus.Error.AccessDenied"
    fake_bluez.fail_next("GetManagedObjects", denied, "Rejected send message")
    async with Client.open(connect=broker.connect) as client:
        assert client.state.availability is Availability.PERMISSION_DENIED
        await client.until(lambda state: state.available, 30, allow_unavailable=True)


async def test_a_bluetoothd_that_does_not_answer_is_called_again(
    broker: LoopbackBroker, fake_bluez: FakeBluez
) -> None:
    fake_bluez.add_adapter(ADAPTER)
    fake_bluez.hang_next("GetManagedObjects")
    async with Client.open(connect=broker.connect, call_deadline=3) as client:
        assert client.state.availability is Availability.NOT_RUNNING
        assert "does not answer" in client.state.detail
        await client.until(lambda state: state.available, 30, allow_unavailable=True)


async def test_bonds_are_not_reported_as_removed_when_bluetoothd_stops(
    client: Client, fake_bluez: FakeBluez, broker: LoopbackBroker, hci0: str
) -> None:
    fake_bluez.add_device(hci0, PAD)
    await client.until(lambda state: state.device(PAD) is not None, 1)
    fake_bluez.stop()
    broker.release("org.bluez")
    await asyncio.sleep(10)
    assert client.state.links[(ADAPTER, PAD)].reason is Reason.BLUETOOTH_UNAVAILABLE
    await restart(fake_bluez, broker)
    fake_bluez.add_device(fake_bluez.add_adapter(ADAPTER), PAD)
    state = await client.until(
        lambda state: state.device(PAD) is not None, 1, allow_unavailable=True
    )
    assert state.links[(ADAPTER, PAD)].reason is Reason.NEVER_CONNECTED


# -- methods -----------------------------------------------------------------------------------


async def test_a_call_without_a_reply_fails_at_its_deadline(
    broker: LoopbackBroker, fake_bluez: FakeBluez, hci0: str
) -> None:
    async with Client.open(connect=broker.connect, call_deadline=4) as client:
        await client.until(lambda state: bool(state.adapters), 1)
        fake_bluez.hang_next("Set Alias")
        began = asyncio.get_running_loop().time()
        with pytest.raises(DeadlineExceeded, match="Set within 4 s"):
            await client.set_adapter_alias(ADAPTER, "x")
        assert asyncio.get_running_loop().time() - began == 4


async def test_set_powered_waits_until_the_power_has_changed(
    client: Client, fake_bluez: FakeBluez, hci0: str
) -> None:
    await client.set_powered(ADAPTER, False)
    assert not client.state.adapters[hci0].powered
    await client.set_powered(ADAPTER, True)
    assert client.state.adapters[hci0].powered


async def test_set_powered_is_repeated_while_bluetoothd_is_busy(
    client: Client, fake_bluez: FakeBluez, hci0: str
) -> None:
    """While AutoEnable turns the adapter on after the start, `Set Powered` fails with Busy."""
    for _ in range(3):
        fake_bluez.fail_next("Set Powered", "Busy")
    await client.set_powered(ADAPTER, False)
    assert not client.state.adapters[hci0].powered
    fake_bluez.fail_next("Set Powered", "Busy")
    before = len([call for call in fake_bluez.calls if "Powered" in call.arguments])
    on = asyncio.ensure_future(client.set_powered(ADAPTER, True))
    await settle()
    fake_bluez.power(hci0, on=True)
    await on
    assert len([call for call in fake_bluez.calls if "Powered" in call.arguments]) == before + 1


async def test_set_powered_fails_at_its_deadline_if_bluetoothd_stays_busy(
    client: Client, fake_bluez: FakeBluez, hci0: str
) -> None:
    for _ in range(99):
        fake_bluez.fail_next("Set Powered", "Busy")
    with pytest.raises(DeadlineExceeded):
        await client.set_powered(ADAPTER, False)


async def test_set_powered_reports_rfkill(broker: LoopbackBroker, fake_bluez: FakeBluez) -> None:
    fake_bluez.add_adapter(ADAPTER, powered=False, PowerState="off-blocked")
    async with Client.open(connect=broker.connect) as client:
        assert client.state.require_adapter(ADAPTER).blocked
        with pytest.raises(AdapterBlocked) as caught:
            await client.set_powered(ADAPTER, True)
    assert (caught.value.name, caught.value.text) == (
        "org.bluez.Error.Blocked",
        "Blocked through rfkill",
    )


async def test_connectable_is_set_again_after_it_was_cleared(
    client: Client, fake_bluez: FakeBluez, hci0: str
) -> None:
    fake_bluez.change(hci0, ADAPTER1, Discoverable=False, Connectable=False)
    await settle()
    assert client.state.adapters[hci0].connectable
    fake_bluez.power(hci0, on=False)
    fake_bluez.change(hci0, ADAPTER1, Connectable=False)
    await settle()
    assert client.state.adapters[hci0].connectable is False
    fake_bluez.power(hci0, on=True)
    await settle()
    assert client.state.adapters[hci0].connectable


async def test_connectable_stays_off_after_set_connectable(
    client: Client, fake_bluez: FakeBluez, hci0: str
) -> None:
    await client.set_connectable(ADAPTER, False)
    await settle()
    assert client.state.adapters[hci0].connectable is False


async def test_a_device_without_a_bond_cannot_be_trusted(
    client: Client, fake_bluez: FakeBluez, hci0: str
) -> None:
    """omarchy #7879: a trusted gamepad without a bond keeps reconnecting and never pairs."""
    fake_bluez.add_device(hci0, PAD, Paired=False, Bonded=False, Trusted=False)
    await client.until(lambda state: state.device(PAD) is not None, 1)
    with pytest.raises(NotBonded):
        await client.set_trusted(PAD, True)
    assert not any(call.member == "Set" for call in fake_bluez.calls)


async def test_alias_blocked_and_trusted_are_set(
    client: Client, fake_bluez: FakeBluez, hci0: str
) -> None:
    path = fake_bluez.add_device(hci0, PAD)
    await client.until(lambda state: path in state.devices, 1)
    await client.set_device_alias(PAD, "Sofa")
    await client.set_blocked(PAD, True)
    await client.set_trusted(PAD, False)
    await settle()
    device = client.state.devices[path]
    assert (device.alias, device.blocked, device.trusted) == ("Sofa", True, False)


async def test_a_device_that_reconnects_by_itself_is_never_connected(
    client: Client, fake_bluez: FakeBluez, hci0: str
) -> None:
    """bluez #1765: Operation already in progress (114)."""
    path = fake_bluez.add_device(hci0, PAD)
    fake_bluez.announce(path, {INPUT: {"ReconnectMode": "device"}})
    await settle()
    with pytest.raises(DeviceInitiatesConnection):
        await client.connect(PAD)
    fake_bluez.disconnect_device(path)
    await settle()
    assert not any(call.member == "Connect" for call in fake_bluez.calls)


async def test_unpair_waits_until_the_object_is_removed(
    client: Client, fake_bluez: FakeBluez, hci0: str
) -> None:
    fake_bluez.add_device(hci0, PAD, Connected=True)
    await client.until(lambda state: state.device(PAD) is not None, 1)
    fake_bluez.delay_signals()
    unpairing = asyncio.ensure_future(client.unpair(ADAPTER, PAD))
    await asyncio.sleep(3)
    assert not unpairing.done()
    fake_bluez.release_signals()
    await unpairing
    assert client.state.device(PAD) is None
    assert client.state.links[(ADAPTER, PAD)].reason is Reason.BOND_REMOVED
    members = [call.member for call in fake_bluez.calls]
    assert members.count("RemoveDevice") == 1
    assert "Disconnect" not in members


async def test_unpair_does_nothing_for_an_unknown_device(
    client: Client, fake_bluez: FakeBluez, hci0: str
) -> None:
    await client.unpair(ADAPTER, PAD)
    fake_bluez.add_device(hci0, PAD)
    await client.until(lambda state: state.device(PAD) is not None, 1)
    fake_bluez.delay_signals()
    fake_bluez.remove(f"{hci0}/{PAD.path_segment}")
    unpairing = asyncio.ensure_future(client.unpair(ADAPTER, PAD))
    await settle()
    fake_bluez.release_signals()
    await unpairing


@pytest.mark.parametrize(
    ("call", "error"),
    [
        pytest.param(lambda c: c.set_powered(PAD, True), AdapterMissing, id="no such adapter"),
        pytest.param(
            lambda c: c.unpair(PAD, PAD), AdapterMissing, id="unpair on an unknown adapter"
        ),
        pytest.param(lambda c: c.disconnect(PAD), DeviceUnknown, id="no such device"),
        pytest.param(
            lambda c: c.set_trusted(PAD, True), DeviceUnknown, id="trust an unknown device"
        ),
    ],
)
async def test_an_unknown_adapter_or_device_is_an_error(
    client: Client, call: Callable[[Client], Awaitable[None]], error: type[Exception]
) -> None:
    with pytest.raises(error):
        await call(client)


async def test_unpair_fails_if_the_adapter_is_off(
    client: Client, fake_bluez: FakeBluez, hci0: str
) -> None:
    fake_bluez.add_device(hci0, PAD)
    fake_bluez.power(hci0, on=False)
    await settle()
    with pytest.raises(AdapterUnpowered):
        await client.unpair(ADAPTER, PAD)


async def test_the_adapter_is_required_for_a_device_that_two_adapters_know(
    client: Client, fake_bluez: FakeBluez, hci0: str
) -> None:
    second = Address("04:4A:69:66:92:28")
    hci1 = fake_bluez.add_adapter(second, 1)
    fake_bluez.add_device(hci0, PAD)
    fake_bluez.add_device(hci1, PAD)
    await settle()
    with pytest.raises(DeviceAmbiguous):
        await client.set_trusted(PAD, False)
    await client.set_trusted(PAD, False, adapter=second)
    await settle()
    assert client.state.require_device(PAD, ADAPTER).trusted
    assert not client.state.require_device(PAD, second).trusted


async def test_an_unknown_error_keeps_its_name_and_text(
    client: Client, fake_bluez: FakeBluez, hci0: str
) -> None:
    fake_bluez.fail_next("Set Alias", "Unusual", "something failed")
    with pytest.raises(CallFailed, match="something failed") as caught:
        await client.set_adapter_alias(ADAPTER, "x")
    assert caught.value.name == "org.bluez.Error.Unusual"


async def test_nothing_of_the_old_bluetoothd_remains_when_another_takes_over(
    client: Client, fake_bluez: FakeBluez, broker: LoopbackBroker, hci0: str
) -> None:
    """One NameOwnerChanged signal can name both the old and the new owner."""
    waiting = asyncio.ensure_future(client.until(lambda state: False, 60))
    await settle()
    states: list[Availability] = []
    client.subscribe(lambda state: states.append(state.availability))
    second = FakeBluez(await broker.connect())
    second.hang_next("GetManagedObjects")
    broker.own(second.bus, "org.bluez")  # type: ignore[arg-type]
    await settle()
    assert states == [Availability.NOT_RUNNING]
    assert isinstance(waiting.exception(), BluetoothdNotRunning)
    assert not client.state.adapters
    await client.until(lambda state: state.available, 30, allow_unavailable=True)


async def test_a_state_reached_at_the_deadline_ends_the_wait(
    client: Client, fake_bluez: FakeBluez, hci0: str
) -> None:
    loop = asyncio.get_running_loop()

    def change_alias() -> None:
        client._cache.properties_changed(hci0, ADAPTER1, {"Alias": "now"}, ())  # type: ignore[union-attr]
        client._publish()

    loop.call_at(loop.time() + 5, change_alias)
    state = await client.until(lambda s: s.adapters[hci0].alias == "now", 5)
    assert state.adapters[hci0].alias == "now"


async def test_a_list_of_objects_of_a_wrong_type_is_requested_again(
    broker: LoopbackBroker, fake_bluez: FakeBluez, monkeypatch: pytest.MonkeyPatch
) -> None:
    fake_bluez.add_adapter(ADAPTER)
    key = ("org.freedesktop.DBus.ObjectManager", "GetManagedObjects")
    true_list = FakeBluez.METHODS[key]
    monkeypatch.setitem(FakeBluez.METHODS, key, lambda *_: ("s", ["none"]))
    async with Client.open(connect=broker.connect) as client:
        assert client.state.availability is Availability.NOT_RUNNING
        monkeypatch.setitem(FakeBluez.METHODS, key, true_list)
        await client.until(lambda state: state.available, 30, allow_unavailable=True)


@pytest.mark.parametrize(
    ("modalias", "version"),
    [
        ("usb:v1D6Bp0246d0557", (5, 87)),
        ("usb:v1D6Bp0246d0542", (5, 66)),
        ("usb:v054Cp0CE6d0100", None),
        ("", None),
    ],
)
async def test_the_version_of_bluetoothd_is_read_from_its_modalias(
    broker: LoopbackBroker, fake_bluez: FakeBluez, modalias: str, version: tuple[int, int] | None
) -> None:
    fake_bluez.add_adapter(ADAPTER, Modalias=modalias)
    async with Client.open(connect=broker.connect) as client:
        assert client.state.require_adapter(ADAPTER).bluez_version == version


@pytest.mark.looptime
@pytest.mark.parametrize("is_stuck", [False, True])
async def test_an_adapter_that_is_switching_on_is_left_alone_unless_that_never_ends(
    client: Client, fake_bluez: FakeBluez, hci0: str, is_stuck: bool
) -> None:
    fake_bluez.change(hci0, "org.bluez.Adapter1", Powered=False, PowerState="off-enabling")
    await client.until(lambda state: not state.adapters[hci0].powered, 1)
    if not is_stuck:
        asyncio.get_running_loop().call_later(3, lambda: fake_bluez.power(hci0, on=True))
    await client.set_powered(ADAPTER, True)
    assert sum("Powered" in call.arguments for call in fake_bluez.calls) == is_stuck
