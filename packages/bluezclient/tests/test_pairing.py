"""Pairing windows: the order of D-Bus calls, failures and restarts."""

from __future__ import annotations

import asyncio
from contextlib import AsyncExitStack, suppress
from dataclasses import replace

import pytest
from bluezclient import (
    AdapterMissing,
    AdapterUnpowered,
    Address,
    AuthenticationFailed,
    BluetoothdNotRunning,
    Busy,
    CallFailed,
    Client,
    DeviceUnknown,
    DeviceUnreachable,
    NotBonded,
    PairingCanceled,
    PairingRejected,
    PairingTimedOut,
    PinRequired,
    Prompt,
    PromptKind,
    StaleKernelKey,
    State,
)
from bluezclient.testing import FakeBluez, LoopbackBroker, Peer
from dbus_fast import Message

from .conftest import ADAPTER, PAD, restart

pytestmark = pytest.mark.looptime

PEER = Peer(PAD)


def changing_calls(fake: FakeBluez) -> list[str]:
    """Return the received calls in order, without those that only read."""
    reading = {"GetManagedObjects", "Get", "SetDiscoveryFilter"}
    return [str(call) for call in fake.calls if call.member not in reading]


async def test_the_adapter_is_pairable_only_while_the_chosen_device_is_paired(
    client: Client, fake_bluez: FakeBluez
) -> None:
    fake_bluez.peers.append(replace(PEER))
    async with client.pairing_agent() as agent:
        await agent.until_ready(1)
        async with client.pairing_window(ADAPTER, agent) as window:
            device = await window.pair(PAD)
    assert (device.address, device.bonded, device.trusted) == (PAD, True, True)
    path = device.path.rpartition("/")[2]
    assert changing_calls(fake_bluez) == [
        "bluez.RegisterAgent(/liken/bluezclient/agent, KeyboardDisplay)",
        "bluez.RequestDefaultAgent(/liken/bluezclient/agent)",
        "hci0.Set(org.bluez.Adapter1, Pairable, False)",
        "hci0.StartDiscovery()",
        "hci0.StopDiscovery()",
        "hci0.Set(org.bluez.Adapter1, Pairable, True)",
        f"{path}.Pair()",
        f"{path}.Set(org.bluez.Device1, Trusted, True)",
        "hci0.Set(org.bluez.Adapter1, Pairable, False)",
        f"{path}.Connect()",
        "bluez.UnregisterAgent(/liken/bluezclient/agent)",
    ]


async def test_devices_without_a_bond_are_disconnected_before_the_adapter_is_pairable(
    client: Client, fake_bluez: FakeBluez, hci0: str
) -> None:
    unknown, bonded = Address("11:22:33:44:55:66"), Address("11:22:33:44:55:67")
    unbonded = {"Bonded": False, "Paired": False, "Trusted": False}
    fake_bluez.add_device(hci0, unknown, Connected=True, **unbonded)
    fake_bluez.add_device(hci0, bonded, Connected=True)
    fake_bluez.peers.append(replace(PEER))
    async with client.pairing_agent() as agent:
        await agent.until_ready(1)
        async with client.pairing_window(ADAPTER, agent) as window:
            await window.pair(PAD)
    assert not client.state.require_device(unknown).connected
    assert client.state.require_device(bonded).connected
    order = [str(call) for call in fake_bluez.calls]
    disconnect = order.index(f"{unknown.path_segment}.Disconnect()")
    assert disconnect < order.index("hci0.Set(org.bluez.Adapter1, Pairable, True)")


def calls(fake: FakeBluez, member: str) -> int:
    return sum(call.member == member for call in fake.calls)


@pytest.mark.parametrize(
    ("outcomes", "pairs"),
    [
        pytest.param([], 1, id="at the first attempt"),
        pytest.param(
            ["AuthenticationFailed"], 2, id="at the second attempt after a failure (#605)"
        ),
        pytest.param(
            ["AuthenticationCanceled"], 2, id="at the second attempt after a disconnection"
        ),
        pytest.param(["ConnectionAttemptFailed"] * 3, 4, id="at the fourth advertisement (#627)"),
    ],
)
async def test_pairing_succeeds(
    client: Client, fake_bluez: FakeBluez, outcomes: list[str], pairs: int
) -> None:
    fake_bluez.peers.append(replace(PEER, outcomes=outcomes))
    async with client.pairing_window(ADAPTER) as window:
        device = await window.pair(PAD)
    assert device.trusted
    assert calls(fake_bluez, "Pair") == pairs


@pytest.mark.parametrize(
    ("outcomes", "error", "pairs"),
    [
        pytest.param(["AuthenticationFailed"] * 2, AuthenticationFailed, 2, id="failed twice"),
        pytest.param(["AuthenticationRejected"], PairingRejected, 1, id="rejected"),
        pytest.param(["AuthenticationTimeout"], PairingTimedOut, 1, id="timed out in bluetoothd"),
        pytest.param(["AuthenticationCanceled"] * 2, PairingCanceled, 2, id="canceled twice"),
        pytest.param(["ConnectionAttemptFailed"] * 99, DeviceUnreachable, 7, id="no answer"),
        pytest.param(["non-bonding"], NotBonded, 1, id="no key stored (xpadneo #239)"),
        pytest.param(["silent"], PairingTimedOut, 1, id="no reply to Pair"),
    ],
)
async def test_a_failed_pairing_raises_an_error_and_removes_the_device(
    client: Client,
    fake_bluez: FakeBluez,
    outcomes: list[str],
    error: type[Exception],
    pairs: int,
) -> None:
    fake_bluez.peers.append(replace(PEER, outcomes=outcomes))
    async with client.pairing_window(ADAPTER) as window:
        with pytest.raises(error):
            await window.pair(PAD, deadline=45)
        await client.until(lambda state: not state.devices, 1)
    assert calls(fake_bluez, "Pair") == pairs
    assert calls(fake_bluez, "CancelPairing") == 0
    assert not any("Trusted" in call.arguments for call in fake_bluez.calls)


async def test_an_address_that_was_never_seen_is_unknown(
    client: Client, fake_bluez: FakeBluez
) -> None:
    async with client.pairing_window(ADAPTER) as window:
        with pytest.raises(DeviceUnknown, match="was not seen"):
            await window.pair(PAD, deadline=30)
    assert calls(fake_bluez, "Pair") == 0


async def test_a_device_that_vanishes_before_the_pairing_is_searched_for_again(
    client: Client, fake_bluez: FakeBluez, hci0: str
) -> None:
    fake_bluez.peers.append(replace(PEER))
    path = f"{hci0}/{PAD.path_segment}"
    vanished: list[bool] = []

    def vanish_at_the_end_of_the_scan(state: State) -> None:
        if path in state.devices and not state.adapters[hci0].discovering and not vanished:
            vanished.append(True)
            fake_bluez.remove(path)

    client.subscribe(vanish_at_the_end_of_the_scan)
    async with client.pairing_window(ADAPTER) as window:
        device = await window.pair(PAD)
    assert vanished
    assert device.bonded
    assert calls(fake_bluez, "StartDiscovery") == 2
    assert calls(fake_bluez, "Pair") == 1


async def test_a_device_that_vanishes_during_the_pairing_is_paired_again(
    client: Client, fake_bluez: FakeBluez
) -> None:
    fake_bluez.peers.append(replace(PEER, outcomes=["vanish"]))
    async with client.pairing_window(ADAPTER) as window:
        assert (await window.pair(PAD)).bonded
    assert calls(fake_bluez, "Pair") == 2


async def test_an_old_bond_is_removed_before_the_pairing(
    client: Client, fake_bluez: FakeBluez, hci0: str
) -> None:
    """hass-omron PR#165, bluez #2475: `Pair` returns at once if there is an old bond."""
    fake_bluez.add_device(hci0, PAD)
    fake_bluez.peers.append(replace(PEER))
    async with client.pairing_window(ADAPTER) as window:
        device = await window.pair(PAD)
    assert device.bonded
    members = [call.member for call in fake_bluez.calls]
    assert members.index("RemoveDevice") < members.index("Pair")
    assert members.count("Pair") == 1


async def test_an_old_bond_is_kept_if_the_device_is_not_in_range(
    client: Client, fake_bluez: FakeBluez, hci0: str
) -> None:
    fake_bluez.add_device(hci0, PAD)
    async with client.pairing_window(ADAPTER) as window:
        with pytest.raises(DeviceUnknown):
            await window.pair(PAD, deadline=30)
    assert client.state.require_device(PAD).bonded


async def test_a_device_that_only_another_clients_scan_has_heard_keeps_its_old_bond(
    client, fake_bluez, hci0
):
    path, peer = fake_bluez.add_device(hci0, PAD), replace(PEER)
    fake_bluez.peers.append(peer)
    async with client.discovering(ADAPTER):
        await client.until(lambda state: state.devices[path].rssi is not None, 5)
        peer.in_range = False
        async with client.pairing_window(ADAPTER) as window:
            with pytest.raises(DeviceUnknown):
                await window.pair(PAD, deadline=30)
            assert (window.seen, calls(fake_bluez, "RemoveDevice")) == ((), 0)
            peer.in_range, peer.rssi = True, -41
            assert (await window.pair(PAD)).bonded


@pytest.mark.parametrize(
    ("version", "other_client_scans", "expected"),
    [("0557", True, False), ("0558", True, True), ("0558", False, False)],
)
async def test_a_newer_bluez_is_asked_for_each_signal_change_only_beside_another_scan(
    client, fake_bluez, hci0, version, other_client_scans, expected
):
    fake_bluez.change(hci0, "org.bluez.Adapter1", Modalias=f"usb:v1D6Bp0246d{version}")
    path = fake_bluez.add_device(hci0, PAD, **({"RSSI": -50} if other_client_scans else {}))
    await client.until(lambda state: path in state.devices, 5)
    async with AsyncExitStack() as stack:
        if other_client_scans:
            await stack.enter_async_context(client.discovering(ADAPTER))
            await client.until(lambda state: state.adapters[hci0].discovering, 5)
        window = await stack.enter_async_context(client.pairing_window(ADAPTER))
        assert ("Pathloss" in window._modes.discovery._more_filters) is expected


async def test_a_connected_device_keeps_its_old_bond(
    client: Client, fake_bluez: FakeBluez, hci0: str
) -> None:
    """It is in use and not in pairing mode, although an earlier discovery has found it."""
    fake_bluez.add_device(hci0, PAD, Connected=True, RSSI=-50)
    async with client.pairing_window(ADAPTER) as window:
        with pytest.raises(DeviceUnknown, match="still connected and keeps its bond") as caught:
            await window.pair(PAD, deadline=30)
    assert not caught.value.bond_removed
    assert client.state.require_device(PAD).bonded
    assert calls(fake_bluez, "RemoveDevice") == 0


@pytest.mark.parametrize("other_client_scans", [False, True])
async def test_a_device_that_was_connected_is_paired_when_it_is_discovered_again(
    client: Client, fake_bluez: FakeBluez, hci0: str, other_client_scans: bool
) -> None:
    """Its signal strength from before the connection does not count."""
    path = fake_bluez.add_device(hci0, PAD)
    peer = replace(PEER)
    fake_bluez.peers.append(peer)
    async with AsyncExitStack() as stack:
        if other_client_scans:
            await stack.enter_async_context(client.discovering(ADAPTER))
        window = await stack.enter_async_context(client.pairing_window(ADAPTER))
        await client.until(lambda state: state.devices[path].rssi is not None, 5)
        fake_bluez.connect_device(path)
        await asyncio.sleep(1)
        pairing = asyncio.create_task(window.pair(PAD))
        await asyncio.sleep(5)
        peer.in_range = False
        fake_bluez.disconnect_device(path)
        await asyncio.sleep(10)
        assert client.state.devices[path].bonded
        assert calls(fake_bluez, "RemoveDevice") == 0
        peer.in_range, peer.rssi = True, -40
        assert (await pairing).bonded
    assert calls(fake_bluez, "RemoveDevice") == calls(fake_bluez, "Pair") == 1


async def test_an_le_device_that_advertises_to_reconnect_keeps_its_old_bond(
    client: Client, fake_bluez: FakeBluez, hci0: str
) -> None:
    path = fake_bluez.add_device(hci0, PAD, AddressType="random")
    async with client.pairing_window(ADAPTER) as window:
        pairing = asyncio.create_task(window.pair(PAD, deadline=30))
        await asyncio.sleep(1)
        fake_bluez.change(path, "org.bluez.Device1", RSSI=-50)
        await asyncio.sleep(0.3)
        fake_bluez.connect_device(path)
        with pytest.raises(DeviceUnknown, match="keeps its bond"):
            await pairing
    assert client.state.devices[path].bonded


@pytest.mark.parametrize(("cause", "is_paired"), [("Authentication", True), ("Remote", False)])
async def test_an_le_device_that_refuses_its_key_in_each_pause_of_discovery_is_paired_again(
    client: Client, fake_bluez: FakeBluez, hci0: str, cause: str, is_paired: bool
) -> None:
    """Each connection outlasts the pause. A device whose key works keeps its bond."""
    path = fake_bluez.add_device(hci0, PAD, AddressType="random")
    fake_bluez.peers.append(replace(PEER))

    async def connect_in_each_pause() -> None:
        while True:
            await client.until(lambda state: state.adapters[hci0].discovering, 100)
            await client.until(lambda state: not state.adapters[hci0].discovering, 100)
            if calls(fake_bluez, "RemoveDevice"):
                return
            fake_bluez.connect_device(path)
            await asyncio.sleep(2)
            fake_bluez.disconnect_device(path, cause)

    async with client.pairing_window(ADAPTER) as window:
        kernel = asyncio.create_task(connect_in_each_pause())
        with suppress(DeviceUnknown):
            await window.pair(PAD, deadline=60)
        kernel.cancel()
    assert calls(fake_bluez, "RemoveDevice") == calls(fake_bluez, "Pair") == is_paired
    assert client.state.devices[path].bonded


async def test_a_device_that_connects_while_its_old_bond_is_removed_is_paired(
    client: Client, fake_bluez: FakeBluez, hci0: str
) -> None:
    """A connected device does not advertise."""
    path = fake_bluez.add_device(hci0, PAD)
    fake_bluez.peers.append(replace(PEER, seen_after=1000))
    async with client.pairing_window(ADAPTER) as window:
        pairing = asyncio.create_task(window.pair(PAD))
        fake_bluez.change(path, "org.bluez.Device1", RSSI=-50)
        await client.until(lambda state: path not in state.devices, 5)
        fake_bluez.add_device(hci0, PAD, Connected=True, Bonded=False, Paired=False, Trusted=False)
        assert (await pairing).bonded


@pytest.mark.parametrize("had_bond", [True, False])
async def test_the_error_of_a_failed_pairing_says_whether_the_old_bond_was_removed(
    client: Client, fake_bluez: FakeBluez, hci0: str, had_bond: bool
) -> None:
    if had_bond:
        fake_bluez.add_device(hci0, PAD)
    fake_bluez.peers.append(replace(PEER, outcomes=["AuthenticationRejected"]))
    async with client.pairing_window(ADAPTER) as window:
        with pytest.raises(PairingRejected) as caught:
            await window.pair(PAD)
    assert caught.value.bond_removed is had_bond
    assert client.state.device(PAD) is None


async def test_a_key_that_only_the_kernel_has_is_removed(
    client: Client, fake_bluez: FakeBluez
) -> None:
    """bluez #698: "Already Paired" for a device that is not bonded."""
    fake_bluez.kernel_keys.add(PAD)
    fake_bluez.peers.append(replace(PEER))
    async with client.pairing_window(ADAPTER) as window:
        assert (await window.pair(PAD)).bonded
    members = [call.member for call in fake_bluez.calls if call.member in ("Pair", "RemoveDevice")]
    assert members == ["Pair", "RemoveDevice", "Pair"]


async def test_a_kernel_key_that_cannot_be_removed_is_an_error(
    client: Client, fake_bluez: FakeBluez
) -> None:
    fake_bluez.peers.append(replace(PEER))
    fake_bluez.fail_next("Pair", "AlreadyExists")
    fake_bluez.fail_next("Pair", "AlreadyExists")
    async with client.pairing_window(ADAPTER) as window:
        with pytest.raises(StaleKernelKey):
            await window.pair(PAD)


async def test_a_pairing_succeeds_if_the_device_is_bonded_even_if_pair_fails(
    client: Client, fake_bluez: FakeBluez, hci0: str
) -> None:
    """Before BlueZ 5.87, `Pair` also failed if the service discovery after the bonding failed."""
    fake_bluez.peers.append(replace(PEER, services_after=20.0))
    async with client.pairing_window(ADAPTER) as window:
        pairing = asyncio.create_task(window.pair(PAD))
        await client.until(lambda state: any(d.bonded for d in state.devices.values()), 10)
        fake_bluez.abort_pairing(f"{hci0}/{PAD.path_segment}", "Failed")
        assert (await pairing).trusted


@pytest.mark.parametrize(
    ("deadline", "bonded"),
    [
        pytest.param(1.7, False, id="before the connection"),
        pytest.param(2.2, False, id="before the bond"),
        pytest.param(3.0, True, id="after the bond, before the reply"),
    ],
)
@pytest.mark.parametrize("how", ["deadline", "cancel"])
async def test_a_pairing_that_is_cancelled_or_times_out_leaves_a_trusted_bond_or_no_device(
    client: Client, fake_bluez: FakeBluez, how: str, deadline: float, bonded: bool
) -> None:
    """Found after 1 s, `Pair` at 1.5 s, connected at 2 s, bonded at 2.5 s, reply at 4.5 s."""
    fake_bluez.peers.append(replace(PEER))
    async with client.pairing_window(ADAPTER) as window:
        pairing = asyncio.create_task(
            window.pair(PAD, deadline=deadline if how == "deadline" else 60)
        )
        if how == "cancel":
            await asyncio.sleep(deadline)
            pairing.cancel()
        await asyncio.wait({pairing})
        if how == "cancel":
            assert pairing.cancelled()
        elif bonded:
            assert pairing.result().trusted
        else:
            assert isinstance(pairing.exception(), PairingTimedOut)
        device = client.state.device(PAD)
        assert (device is not None and device.bonded and device.trusted) == bonded
        assert (device is None) == (not bonded)
    assert calls(fake_bluez, "CancelPairing") == 0


@pytest.mark.parametrize(
    ("deadline", "seconds"),
    [
        pytest.param(90, 32.5, id="half a minute after the bond"),
        pytest.param(20, 20, id="until the deadline"),
        pytest.param(2.6, 7.5, id="five seconds if bonded just before the deadline"),
    ],
)
async def test_the_wait_for_service_discovery_is_limited(
    client: Client, fake_bluez: FakeBluez, deadline: float, seconds: float
) -> None:
    """The device is bonded after 2.5 s."""
    fake_bluez.peers.append(replace(PEER, services_after=1000.0))
    async with client.pairing_window(ADAPTER) as window:
        began = asyncio.get_running_loop().time()
        assert (await window.pair(PAD, deadline=deadline)).trusted
        assert asyncio.get_running_loop().time() - began == pytest.approx(seconds, abs=0.1)


async def test_a_pairing_succeeds_if_the_device_is_bonded_during_the_cancellation(
    client: Client, fake_bluez: FakeBluez, hci0: str
) -> None:
    """Seen with BlueZ 5.87: the device was bonded between the deadline and the cancellation."""
    fake_bluez.peers.append(replace(PEER, bond_after=60.0))
    path = f"{hci0}/{PAD.path_segment}"

    def bond_at_the_last_moment(call: str) -> None:
        if call == "Disconnect":
            fake_bluez.change(path, "org.bluez.Device1", Bonded=True)

    fake_bluez.before_call = bond_at_the_last_moment
    async with client.pairing_window(ADAPTER) as window:
        device = await window.pair(PAD, deadline=10)
    assert (device.bonded, device.trusted) == (True, True)
    assert calls(fake_bluez, "RemoveDevice") == 0


async def test_an_le_device_keeps_its_path_and_gets_its_identity_address(
    client: Client, fake_bluez: FakeBluez
) -> None:
    private, identity = Address("5A:11:22:33:44:55"), Address("C4:11:22:33:44:55")
    remote = Peer(private, "Remote", None, 0x0180, "random", identity=identity)
    fake_bluez.peers.append(remote)
    async with client.pairing_window(ADAPTER) as window:
        device = await window.pair(private)
        assert [(seen.address, seen.kind) for seen in window.seen] == [(identity, "remote-control")]
    assert device.address == identity
    assert device.path.endswith(private.path_segment)


async def test_a_second_pairing_in_the_same_window_is_busy(
    client: Client, fake_bluez: FakeBluez
) -> None:
    fake_bluez.peers.append(replace(PEER))
    async with client.pairing_window(ADAPTER) as window:
        first = asyncio.create_task(window.pair(PAD))
        await asyncio.sleep(0)
        with pytest.raises(Busy):
            await window.pair(PAD)
        assert (await first).bonded


# -- the agent ---------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("ask", "answer", "expected"),
    [
        (
            ("DisplayPasskey", "uq", (42, 3)),
            None,
            [Prompt(PromptKind.SHOW_PASSKEY, PAD, "000042", 3)],
        ),
        (
            ("RequestConfirmation", "u", (123456,)),
            True,
            [Prompt(PromptKind.CONFIRM, PAD, "123456")],
        ),
        (("RequestPasskey", "", ()), "123456", [Prompt(PromptKind.ENTER_PASSKEY, PAD)]),
        (
            ("RequestPinCode", "", ()),
            "0000",
            [Prompt(PromptKind.ENTER_PIN, PAD), Prompt(PromptKind.SHOW_PIN, PAD, "0000")],
        ),
        (("DisplayPinCode", "s", ("1234",)), None, [Prompt(PromptKind.SHOW_PIN, PAD, "1234")]),
    ],
)
async def test_prompts_are_passed_to_the_caller(
    client: Client,
    fake_bluez: FakeBluez,
    ask: tuple[str, str, tuple[object, ...]],
    answer: bool | str | None,
    expected: list[Prompt],
) -> None:
    prompts: list[Prompt] = []
    shown: list[Prompt | None] = []

    async def on_prompt(asked: Prompt) -> bool | str | None:
        prompts.append(asked)
        shown.append(window.prompt)
        return answer

    fake_bluez.peers.append(replace(PEER, agent_calls=[ask]))
    async with client.pairing_window(ADAPTER, "KeyboardDisplay", on_prompt=on_prompt) as window:
        assert (await window.pair(PAD)).bonded
        assert window.prompt is None
    assert prompts == shown == expected


async def test_a_prompt_ends_with_its_pairing(client: Client, fake_bluez: FakeBluez) -> None:
    """Otherwise its answer could be sent for a later pairing."""
    ended = asyncio.Event()

    async def on_prompt(_: Prompt) -> None:
        try:
            await asyncio.Event().wait()
        finally:
            ended.set()

    fake_bluez.peers.append(replace(PEER, agent_calls=[("RequestConfirmation", "u", (7,))]))
    async with client.pairing_window(ADAPTER, on_prompt=on_prompt) as window:
        with pytest.raises(PairingTimedOut):
            await window.pair(PAD, deadline=10)
        assert window.prompt is None
        async with asyncio.timeout(1):
            await ended.wait()


async def test_no_prompt_is_left_once_the_device_is_bonded(
    client: Client, fake_bluez: FakeBluez
) -> None:
    ask = ("DisplayPasskey", "uq", (42, 0))
    fake_bluez.peers.append(replace(PEER, agent_calls=[ask], bond_after=5.0, services_after=20.0))
    async with client.pairing_window(ADAPTER) as window:
        pairing = asyncio.create_task(window.pair(PAD))
        await client.until(lambda state: any(d.connected for d in state.devices.values()), 10)
        await asyncio.sleep(1)
        assert window.prompt == Prompt(PromptKind.SHOW_PASSKEY, PAD, "000042")
        await client.until(lambda state: any(d.bonded for d in state.devices.values()), 10)
        assert window.prompt is None
        assert not pairing.done()
        await pairing


@pytest.mark.parametrize(
    ("ask", "error"),
    [
        pytest.param(("RequestPinCode", "", ()), PinRequired, id="a PIN"),
        pytest.param(("RequestPasskey", "", ()), PinRequired, id="a passkey"),
        pytest.param(
            ("AuthorizeService", "s", ("x",)), PairingRejected, id="a service before the bond"
        ),
        pytest.param(("AddedLater", "", ()), PairingRejected, id="a method of a later BlueZ"),
    ],
)
async def test_agent_calls_that_are_rejected_without_on_prompt(
    client: Client,
    fake_bluez: FakeBluez,
    ask: tuple[str, str, tuple[object, ...]],
    error: type[Exception],
) -> None:
    fake_bluez.peers.append(replace(PEER, agent_calls=[ask]))
    async with client.pairing_window(ADAPTER) as window:
        with pytest.raises(error):
            await window.pair(PAD)


@pytest.mark.parametrize(
    "ask", [("RequestAuthorization", "", ()), ("RequestConfirmation", "u", (7,))]
)
async def test_just_works_is_accepted_for_the_chosen_device(
    client: Client, fake_bluez: FakeBluez, ask: tuple[str, str, tuple[object, ...]]
) -> None:
    fake_bluez.peers.append(replace(PEER, agent_calls=[ask]))
    async with client.pairing_window(ADAPTER) as window:
        assert (await window.pair(PAD)).bonded


async def test_another_device_that_tries_to_pair_is_rejected(
    client: Client, fake_bluez: FakeBluez, hci0: str
) -> None:
    other = fake_bluez.add_device(hci0, Address("11:22:33:44:55:66"), Bonded=False, Paired=False)
    fake_bluez.peers.append(replace(PEER))
    async with client.pairing_window(ADAPTER) as window:
        assert (
            await fake_bluez.call_agent(other, "RequestAuthorization") == "org.bluez.Error.Rejected"
        )
        await window.pair(PAD)
        assert (
            await fake_bluez.call_agent(other, "RequestAuthorization") == "org.bluez.Error.Rejected"
        )


async def test_a_caller_that_is_not_bluetoothd_is_rejected(
    client: Client, fake_bluez: FakeBluez, broker: LoopbackBroker, hci0: str
) -> None:
    fake_bluez.peers.append(replace(PEER, bond_after=30.0))
    intruder = await broker.connect()
    async with client.pairing_window(ADAPTER) as window:
        pairing = asyncio.create_task(window.pair(PAD))
        await asyncio.sleep(5)
        reply = await intruder.call(
            Message(
                destination=fake_bluez.default_agent or "",
                path="/liken/bluezclient/agent",
                interface="org.bluez.Agent1",
                member="RequestAuthorization",
                signature="o",
                body=[f"{hci0}/{PAD.path_segment}"],
            )
        )
        assert reply is not None
        assert reply.error_name == "org.bluez.Error.Rejected"
        pairing.cancel()
        await asyncio.wait({pairing})


# -- restarts and failures ---------------------------------------------------------------------


async def test_the_window_opens_again_after_bluetoothd_was_killed(
    client: Client, fake_bluez: FakeBluez, broker: LoopbackBroker
) -> None:
    fake_bluez.peers.append(replace(PEER, bond_after=60.0))
    async with client.pairing_window(ADAPTER) as window:
        pairing = asyncio.create_task(window.pair(PAD))
        await asyncio.sleep(5)
        fake_bluez.crash()
        broker.release("org.bluez")
        await asyncio.wait({pairing})
        assert isinstance(pairing.exception(), BluetoothdNotRunning)
        assert not window.open

        fake_bluez.calls.clear()
        fake_bluez.peers[0] = replace(PEER)
        again = await broker.connect()
        fake_bluez.move_to(again)
        broker.own(again, "org.bluez")
        fake_bluez.add_adapter(ADAPTER)
        assert (await window.pair(PAD)).bonded
        assert [call.member for call in fake_bluez.calls if call.member != "Get"][:6] == [
            "GetManagedObjects",
            "RegisterAgent",
            "RequestDefaultAgent",
            "Set",
            "SetDiscoveryFilter",
            "StartDiscovery",
        ]


async def test_an_old_bond_that_returns_with_bluetoothd_is_not_a_new_pairing(
    client: Client, fake_bluez: FakeBluez, broker: LoopbackBroker, hci0: str
) -> None:
    fake_bluez.add_device(hci0, PAD)
    fake_bluez.peers.append(replace(PEER))
    async with client.pairing_window(ADAPTER) as window:
        fake_bluez.crash()
        broker.release("org.bluez")
        await asyncio.sleep(1)
        pairing = asyncio.create_task(window.pair(PAD))
        await asyncio.sleep(1)
        await restart(fake_bluez, broker)
        fake_bluez.add_device(fake_bluez.add_adapter(ADAPTER), PAD)
        assert (await pairing).bonded
    assert calls(fake_bluez, "RemoveDevice") == calls(fake_bluez, "Pair") == 1


async def test_discovery_is_started_again_after_a_power_cycle(
    client: Client, fake_bluez: FakeBluez, hci0: str
) -> None:
    async with client.pairing_window(ADAPTER) as window:
        fake_bluez.power(hci0, on=False)
        await client.until(lambda state: not state.adapters[hci0].powered, 1)
        assert not window.open
        fake_bluez.power(hci0, on=True)
        fake_bluez.peers.append(replace(PEER))
        await asyncio.sleep(3)
        assert window.open
        assert [seen.address for seen in window.seen] == [PAD]


async def test_an_adapter_that_returns_switched_off_during_a_pairing_blocks_nothing(
    client: Client, fake_bluez: FakeBluez, hci0: str
) -> None:
    fake_bluez.peers.append(replace(PEER, bond_after=60.0))
    async with client.pairing_window(ADAPTER) as window:
        pairing = asyncio.create_task(window.pair(PAD))
        await asyncio.sleep(5)
        fake_bluez.unplug(hci0)
        fake_bluez.add_adapter(ADAPTER, powered=False)
        with pytest.raises((AdapterUnpowered, AdapterMissing, DeviceUnknown)):
            await pairing


async def test_power_off_during_a_pairing(client: Client, fake_bluez: FakeBluez, hci0: str) -> None:
    fake_bluez.peers.append(replace(PEER, bond_after=60.0))
    async with client.pairing_window(ADAPTER) as window:
        pairing = asyncio.create_task(window.pair(PAD))
        await asyncio.sleep(5)
        fake_bluez.power(hci0, on=False)
        with pytest.raises(AdapterUnpowered):
            await pairing


async def test_an_adapter_unplugged_during_a_pairing(
    client: Client, fake_bluez: FakeBluez, hci0: str
) -> None:
    fake_bluez.peers.append(replace(PEER, bond_after=60.0))
    async with client.pairing_window(ADAPTER) as window:
        pairing = asyncio.create_task(window.pair(PAD))
        await asyncio.sleep(5)
        fake_bluez.unplug(hci0)
        with pytest.raises((AdapterMissing, AdapterUnpowered)):
            await pairing


async def test_an_adapter_unplugged_before_a_pairing(
    client: Client, fake_bluez: FakeBluez, hci0: str
) -> None:
    fake_bluez.peers.append(replace(PEER))
    began = asyncio.get_running_loop().time()
    async with client.pairing_window(ADAPTER) as window:
        pairing = asyncio.ensure_future(window.pair(PAD))
        await asyncio.sleep(1.2)
        fake_bluez.unplug(hci0)
        with pytest.raises(AdapterMissing):
            await pairing
    assert asyncio.get_running_loop().time() - began < 5


async def test_pairable_cleared_by_another_client_during_a_pairing_is_set_again(
    client: Client, fake_bluez: FakeBluez, hci0: str
) -> None:
    fake_bluez.peers.append(replace(PEER, bond_after=10.0))
    async with client.pairing_window(ADAPTER) as window:
        pairing = asyncio.create_task(window.pair(PAD))
        await asyncio.sleep(5)
        fake_bluez.change(hci0, "org.bluez.Adapter1", Pairable=False)
        await asyncio.sleep(1)
        assert client.state.adapters[hci0].pairable
        assert (await pairing).bonded


async def test_the_window_opens_again_after_the_bus_has_restarted(
    client: Client, fake_bluez: FakeBluez, broker: LoopbackBroker
) -> None:
    fake_bluez.peers.append(replace(PEER))
    async with client.pairing_window(ADAPTER) as window:
        broker.stop()
        await asyncio.sleep(1)
        assert not window.open
        broker.start()
        bus = await broker.connect()
        fake_bluez.move_to(bus)
        broker.own(bus, "org.bluez")
        assert (await window.pair(PAD)).bonded


@pytest.mark.parametrize(
    ("powered", "address", "error"),
    [(False, ADAPTER, AdapterUnpowered), (True, PAD, AdapterMissing)],
)
async def test_a_window_does_not_open_without_a_powered_adapter(
    client: Client,
    fake_bluez: FakeBluez,
    hci0: str,
    powered: bool,
    address: Address,
    error: type[Exception],
) -> None:
    if not powered:
        fake_bluez.power(hci0, on=False)
        await client.until(lambda state: not state.adapters[hci0].powered, 1)
    with pytest.raises(error):
        async with client.pairing_window(address):
            pass


async def test_opening_a_window_is_retried_after_waits_that_double(
    client: Client, fake_bluez: FakeBluez
) -> None:
    for _ in range(3):
        fake_bluez.fail_next("RegisterAgent", "NotPermitted")
    began = asyncio.get_running_loop().time()
    async with client.pairing_window(ADAPTER):
        assert asyncio.get_running_loop().time() - began == 1 + 2 + 4
    assert calls(fake_bluez, "RegisterAgent") == 4


async def test_a_window_that_cannot_be_opened_raises_the_reason(
    client: Client, fake_bluez: FakeBluez
) -> None:
    for _ in range(99):
        fake_bluez.fail_next("RegisterAgent", "NotPermitted", "no permission")
    with pytest.raises(CallFailed, match="no permission"):
        async with client.pairing_window(ADAPTER):
            pass


async def test_two_adapters_can_pair_at_the_same_time(
    client: Client, fake_bluez: FakeBluez
) -> None:
    second = Address("04:4A:69:66:92:28")
    fake_bluez.add_adapter(second, 1)
    await client.until(lambda state: len(state.adapters) == 2, 1)
    fake_bluez.peers.append(replace(PEER))
    async with client.pairing_window(ADAPTER) as one, client.pairing_window(second) as two:
        devices = await asyncio.gather(one.pair(PAD), two.pair(PAD))
    assert [device.adapter_address for device in devices] == [ADAPTER, second]


# -- problems that users have reported ---------------------------------------------------------


async def test_half_a_second_passes_between_discovery_and_pairing(
    client: Client, fake_bluez: FakeBluez
) -> None:
    """bluest #44: pairing right after discovery fails."""
    fake_bluez.peers.append(replace(PEER))
    async with client.pairing_window(ADAPTER) as window:
        await window.pair(PAD)
    at = {call.member: call.at for call in reversed(fake_bluez.calls)}
    assert at["Pair"] - at["StopDiscovery"] >= 0.5


async def test_discovery_that_is_already_started_or_stopped_is_not_an_error(
    client: Client, fake_bluez: FakeBluez
) -> None:
    """bluer #47, habluetooth PR#153: discovery stuck in InProgress."""
    fake_bluez.peers.append(replace(PEER))
    fake_bluez.fail_next("StartDiscovery", "InProgress", "Operation already in progress")
    fake_bluez.fail_next("StopDiscovery", "Failed", "No discovery started")
    async with client.pairing_window(ADAPTER) as window:
        assert (await window.pair(PAD)).bonded


async def test_a_radio_that_keeps_answering_in_progress_is_reported(client, fake_bluez):
    for _ in range(100):
        fake_bluez.fail_next("StartDiscovery", "InProgress", "Operation already in progress")
    with pytest.raises(Busy, match="the radio refuses to search"):
        async with client.pairing_window(ADAPTER):
            pass


async def test_a_window_never_connects_a_device_that_is_not_bonded(
    client: Client, fake_bluez: FakeBluez
) -> None:
    """blueman #2219, #2261: Connect before Pair leaves the device unusable."""
    fake_bluez.peers.append(replace(PEER, outcomes=["AuthenticationFailed"]))
    async with client.pairing_window(ADAPTER) as window:
        await window.pair(PAD)
    made = [call.member for call in fake_bluez.calls if call.member in ("Pair", "Connect")]
    assert made == ["Pair", "Pair", "Connect"]


async def test_a_pairing_succeeds_if_the_device_opens_its_channels_at_the_same_time(
    client: Client, fake_bluez: FakeBluez
) -> None:
    fake_bluez.peers.append(replace(PEER))
    fake_bluez.fail_next("Connect", "InProgress", "Operation already in progress")
    async with client.pairing_window(ADAPTER) as window:
        assert (await window.pair(PAD)).trusted


async def test_of_two_objects_of_a_device_that_was_reset_the_connected_or_newer_one_counts(
    client: Client, fake_bluez: FakeBluez, hci0: str
) -> None:
    """bluez #1095."""
    old = fake_bluez.add_device(hci0, PAD)
    new = fake_bluez.add_device(hci0, Address("5A:11:22:33:44:55"))
    fake_bluez.change(new, "org.bluez.Device1", Address=PAD.colons, Connected=True)
    fake_bluez.change(old, "org.bluez.Device1", Alias="Old")
    state = await client.until(lambda s: old in s.devices and s.devices[old].alias == "Old", 1)
    assert (state.require_device(PAD).path, state.links[ADAPTER, PAD].connected) == (new, True)
    fake_bluez.disconnect_device(new)
    state = await client.until(lambda state: not state.links[ADAPTER, PAD].connected, 1)
    assert state.require_device(PAD).path == new


async def test_a_gamepad_with_another_address_is_another_device(
    client: Client, fake_bluez: FakeBluez, hci0: str
) -> None:
    """bluez #1914, batocera #9006: 8BitDo gamepads have one address for each mode."""
    other = Address("E4:17:D8:00:00:02")
    fake_bluez.add_device(hci0, PAD, Name="Pad", Alias="Pad")
    fake_bluez.peers.append(replace(PEER, address=other, name="Pad"))
    async with client.pairing_window(ADAPTER) as window:
        await window.pair(other)
    assert client.state.require_device(PAD).bonded
    assert client.state.require_device(other).bonded


async def test_a_device_is_not_unpaired_after_authentication_failures(
    client: Client, fake_bluez: FakeBluez, hci0: str
) -> None:
    """bluez #2475, #433."""
    path = fake_bluez.add_device(hci0, PAD)
    for _ in range(5):
        fake_bluez.connect_device(path)
        fake_bluez.disconnect_device(path, "Authentication")
        await asyncio.sleep(1)
    assert client.state.links[(ADAPTER, PAD)].key_missing
    assert calls(fake_bluez, "RemoveDevice") == 0


async def test_discovering_ends_with_its_block(
    client: Client, fake_bluez: FakeBluez, hci0: str
) -> None:
    fake_bluez.peers.append(replace(PEER))
    async with client.discovering(ADAPTER, transport="bredr"):
        await client.until(lambda state: state.device(PAD) is not None, 5)
    state = await client.until(lambda state: not state.adapters[hci0].discovering, 5)
    assert state.require_device(PAD).rssi is None
