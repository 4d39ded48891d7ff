"""Pairing windows with a fake bluetoothd."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator
from dataclasses import replace
from itertools import groupby
from typing import Any
from unittest.mock import AsyncMock, Mock

import pytest
from bluetooth_operator.act.bluez.pairing_windows import PairingWindows
from bluetooth_operator.kinds.reasons import Reason
from bluetooth_operator.plan.pairing.window import DesiredWindow
from bluetooth_operator.world import WindowState
from bluezclient import Address, AgentRegistration, Client, PairingWindow, PromptKind
from bluezclient.testing import FakeBluez, LoopbackBroker, Peer

pytestmark = [pytest.mark.looptime, pytest.mark.asyncio]

RADIO, PAD = Address("04:4A:69:66:92:27"), Address("A0:AB:51:33:B7:12")
OTHER = Address("A0:AB:51:33:B7:13")
HCI0 = "/org/bluez/hci0"
OPEN = DesiredWindow("uid-1", "games", RADIO)
RECORDER = Mock(begin=AsyncMock())


@pytest.fixture
async def client(broker: LoopbackBroker, fake_bluez: FakeBluez) -> AsyncIterator[Client]:
    fake_bluez.add_adapter(RADIO)
    async with Client.open(connect=broker.connect) as client:
        await client.until(lambda state: bool(state.adapters), 1)
        yield client


@pytest.fixture
async def agent(client: Client) -> AsyncIterator[AgentRegistration]:
    async with client.pairing_agent() as agent:
        await agent.until_ready(1)
        await client.set_pairable(RADIO, False)
        yield agent


@pytest.fixture
async def windows(client: Client, agent: AgentRegistration) -> AsyncIterator[PairingWindows]:
    windows = PairingWindows(client, agent, RECORDER, lambda: None)
    yield windows
    await windows.stop()


def calls(fake: FakeBluez, member: str) -> int:
    return sum(call.member == member for call in fake.calls)


async def test_an_open_window_lists_what_is_seen_and_pairs_nothing(
    windows: PairingWindows, fake_bluez: FakeBluez
) -> None:
    fake_bluez.peers.append(Peer(PAD))
    windows.set_desired([OPEN])
    await asyncio.sleep(30)
    state = windows.states()["uid-1"]
    assert [seen.address for seen in state.seen] == [PAD]
    assert replace(state, seen=()) == WindowState()
    assert calls(fake_bluez, "Pair") == 0
    assert fake_bluez.objects[HCI0]["org.bluez.Adapter1"]["Pairable"] is False


async def test_the_approved_device_is_paired_and_no_other(
    windows: PairingWindows, fake_bluez: FakeBluez
) -> None:
    fake_bluez.peers += [Peer(OTHER), Peer(PAD)]
    windows.set_desired([OPEN])
    await asyncio.sleep(5)
    windows.set_desired([replace(OPEN, device=PAD)])
    await asyncio.sleep(1.7)
    pairing = windows.states()["uid-1"]
    assert (pairing.approved, pairing.bonding, pairing.paired) == (PAD, PAD, None)
    await asyncio.sleep(10)
    paired = windows.states()["uid-1"]
    assert (paired.approved, paired.bonding, paired.paired) == (None, None, PAD)
    assert {seen.address for seen in paired.seen} == {PAD, OTHER}
    bonded = [
        path.rpartition("/")[2]
        for path, interfaces in fake_bluez.objects.items()
        if interfaces.get("org.bluez.Device1", {}).get("Bonded")
    ]
    assert bonded == [PAD.path_segment]


@pytest.mark.parametrize("has_chosen_name", [False, True])
async def test_a_switch_controller_is_paired_only_after_the_radio_is_named(
    client, windows, fake_bluez, has_chosen_name
):
    fake_bluez.peers.append(Peer(PAD, "Pro Controller"))
    windows.set_desired([replace(OPEN, device=PAD, has_chosen_name=has_chosen_name)])
    await asyncio.sleep(20)
    assert calls(fake_bluez, "Pair") == has_chosen_name
    await client.set_adapter_alias(RADIO, "Nintendo")
    await asyncio.sleep(20)
    assert windows.states()["uid-1"].paired == PAD


async def test_a_private_address_is_reported_by_its_identity(
    windows: PairingWindows, fake_bluez: FakeBluez
) -> None:
    private, identity = Address("5A:11:22:33:44:55"), Address("C4:11:22:33:44:55")
    fake_bluez.peers.append(
        Peer(private, "Remote", None, 0x0180, "random", identity=identity, services_after=20.0)
    )
    windows.set_desired([replace(OPEN, device=private)])
    await asyncio.sleep(10)
    state = windows.states()["uid-1"]
    assert (state.approved, state.bonding) == (private, identity)
    await asyncio.sleep(30)
    assert windows.states()["uid-1"].paired == identity


FAILURES: dict[str, tuple[list[str], Reason]] = {
    "AuthenticationRejected": (["AuthenticationRejected"], Reason.PAIRING_REJECTED),
    "AuthenticationFailed twice": (["AuthenticationFailed"] * 2, Reason.AUTHENTICATION_FAILED),
    "AuthenticationTimeout": (["AuthenticationTimeout"], Reason.PAIRING_TIMED_OUT),
    "no key kept": (["non-bonding"], Reason.NOT_BONDED),
    "an unknown error": (["Failed"], Reason.PAIRING_FAILED),
}


@pytest.mark.parametrize(("outcomes", "reason"), FAILURES.values(), ids=FAILURES)
async def test_a_failed_pairing_has_a_reason_and_is_tried_again(
    client: Client, agent: Any, fake_bluez: FakeBluez, outcomes: list[str], reason: Reason
) -> None:
    states: list[WindowState] = []
    observed = PairingWindows(
        client, agent, RECORDER, lambda: states.append(observed.states()["uid-1"])
    )
    fake_bluez.peers.append(Peer(PAD, outcomes=list(outcomes)))
    observed.set_desired([replace(OPEN, device=PAD)])
    await asyncio.sleep(90)
    await observed.stop()
    failures = [state.failure.reason for state in states if state.failure]
    assert set(failures) == {reason}
    assert (states[-1].paired, states[-1].failure) == (PAD, None)


@pytest.mark.parametrize(
    ("advertised", "is_paired"), [("70:81:94:0D:FB:AA", True), ("70:81:94:0D:FB:AB", False)]
)
async def test_a_private_address_is_still_recognised_after_a_failure_that_removed_its_bond(
    broker, fake_bluez, tmp_path, advertised, is_paired
):
    """The key and the first address are the sample of the Core Specification, Vol 3 Part H D.7."""
    info = tmp_path / RADIO.colons / PAD.colons / "info"
    info.parent.mkdir(parents=True)
    info.write_text("[IdentityResolvingKey]\nKey=9B7D390AA610103405ADC857A33402EC\n")
    path = fake_bluez.add_device(fake_bluez.add_adapter(RADIO), PAD)
    async with (
        Client.open(connect=broker.connect, storage_root=tmp_path) as client,
        client.pairing_agent() as agent,
    ):
        windows = PairingWindows(client, agent, RECORDER, lambda: None)
        windows.set_desired([replace(OPEN, device=PAD)])
        await asyncio.sleep(5)
        fake_bluez.change(path, "org.bluez.Device1", RSSI=-50)
        await asyncio.sleep(90)
        assert windows.states()["uid-1"].failure.bond_removed
        info.unlink()
        fake_bluez.peers.append(Peer(Address(advertised), address_type="random", identity=PAD))
        await asyncio.sleep(60)
        assert windows.states()["uid-1"].paired == (PAD if is_paired else None)
        await windows.stop()


Call = tuple[str, str, tuple[Any, ...]]
KEYBOARD = 0x002540
# The call of bluetoothd, spec.confirm before and after it, and the kind of the prompt.
ANSWERS: dict[str, tuple[Call, str, str, PromptKind]] = {
    "a number to compare": (
        ("RequestConfirmation", "u", (12345,)), "54321", "012345", PromptKind.CONFIRM
    ),
    "a passkey that the device shows": (
        ("RequestPasskey", "", ()), "54321", "012345", PromptKind.ENTER_PASSKEY
    ),
    "a PIN": (("RequestPinCode", "", ()), "", "1234", PromptKind.ENTER_PIN),
}  # fmt: skip


@pytest.mark.parametrize(("call", "before", "after", "kind"), ANSWERS.values(), ids=ANSWERS)
async def test_a_device_is_paired_only_after_the_user_has_answered(
    windows: PairingWindows,
    fake_bluez: FakeBluez,
    call: Call,
    before: str,
    after: str,
    kind: PromptKind,
) -> None:
    fake_bluez.peers.append(Peer(PAD, class_of_device=KEYBOARD, agent_calls=[call]))
    approved = replace(OPEN, device=PAD, confirm=before)
    windows.set_desired([approved])
    await asyncio.sleep(20)
    state = windows.states()["uid-1"]
    assert (state.paired, state.prompt and state.prompt.kind) == (None, kind)
    windows.set_desired([replace(approved, confirm=after)])
    await asyncio.sleep(20)
    assert windows.states()["uid-1"].paired == PAD


# What a device needs that pairs without an answer: none, or digits that are typed on it.
UNATTENDED: dict[str, tuple[int, list[Call], list[str]]] = {
    "a gamepad": (0x002508, [], []),
    "a gamepad that claims to have a display": (
        0x002508, [("RequestConfirmation", "u", (12345,))], []
    ),
    "a keyboard": (KEYBOARD, [("DisplayPasskey", "uq", (12345, 0))], ["012345"]),
    "an old keyboard": (KEYBOARD, [("DisplayPinCode", "s", ("1234",))], ["1234"]),
}  # fmt: skip


@pytest.mark.parametrize(("class_", "calls", "shown"), UNATTENDED.values(), ids=UNATTENDED)
async def test_a_device_that_asks_nothing_is_paired_at_once(
    client: Client, agent: Any, fake_bluez: FakeBluez, class_: int, calls: Any, shown: list[str]
) -> None:
    prompts: list[str] = []

    def changed() -> None:
        # Like the loop, which observes the state a moment after the change.
        asyncio.get_running_loop().call_later(0.05, observe)

    def observe() -> None:
        prompt = observed.states()["uid-1"].prompt
        prompts.extend([prompt.code] if prompt else [])

    observed = PairingWindows(client, agent, RECORDER, changed)
    fake_bluez.peers.append(Peer(PAD, class_of_device=class_, agent_calls=calls))
    observed.set_desired([replace(OPEN, device=PAD)])
    await asyncio.sleep(20)
    assert (observed.states()["uid-1"].paired, prompts) == (PAD, shown)
    await observed.stop()


async def test_the_requests_for_a_radio_share_one_window(
    windows: PairingWindows, fake_bluez: FakeBluez
) -> None:
    """Each is told what was seen, and the state of its own device only."""
    fake_bluez.peers += [Peer(OTHER), Peer(PAD)]
    requests = [
        OPEN,
        DesiredWindow("uid-2", "games", RADIO, PAD),
        DesiredWindow("uid-3", "games", RADIO, OTHER),
    ]
    windows.set_desired(requests)
    await asyncio.sleep(60)
    states = windows.states()
    assert {uid: state.paired for uid, state in states.items()} == {
        "uid-1": None,
        "uid-2": PAD,
        "uid-3": OTHER,
    }
    assert all({seen.address for seen in state.seen} == {PAD, OTHER} for state in states.values())
    assert calls(fake_bluez, "RegisterAgent") == 1


async def test_a_device_that_is_not_there_does_not_hold_up_another(
    windows: PairingWindows, fake_bluez: FakeBluez
) -> None:
    fake_bluez.peers += [Peer(OTHER, seen_after=20.0), Peer(PAD)]
    windows.set_desired([replace(OPEN, device=OTHER), DesiredWindow("uid-2", "games", RADIO, PAD)])
    await asyncio.sleep(15)
    states = windows.states()
    assert (states["uid-1"].approved, states["uid-2"].paired) == (None, PAD)
    await asyncio.sleep(45)
    assert windows.states()["uid-1"].paired == OTHER


async def test_the_namespaces_take_turns(windows: PairingWindows, fake_bluez: FakeBluez) -> None:
    """Devices that never answer the pairing of one namespace do not hold up the others for long."""
    silent = [Address(f"A0:AB:51:33:B7:2{number}") for number in range(4)]
    fake_bluez.peers += [Peer(address, outcomes=["silent"]) for address in silent]
    fake_bluez.peers.append(Peer(PAD))
    requests = [DesiredWindow(str(address), "media", RADIO, address) for address in silent]
    windows.set_desired([*requests, DesiredWindow("uid-pad", "games", RADIO, PAD)])
    await asyncio.sleep(90)
    assert windows.states()["uid-pad"].paired == PAD


async def test_a_connected_device_is_not_paired_again_before_it_has_left(
    windows: PairingWindows, fake_bluez: FakeBluez
) -> None:
    """Pairing removes its bond first, and would end the game that it is used for."""
    fake_bluez.peers.append(Peer(PAD))
    windows.set_desired([replace(OPEN, device=PAD)])
    await asyncio.sleep(30)
    windows.set_desired([DesiredWindow("uid-2", "games", RADIO, PAD)])
    await asyncio.sleep(30)
    assert windows.states()["uid-2"].paired is None
    assert calls(fake_bluez, "Pair") == 1


async def test_a_request_that_is_deleted_during_its_pairing_ends_the_pairing_and_no_window(
    windows: PairingWindows, fake_bluez: FakeBluez
) -> None:
    fake_bluez.peers += [Peer(PAD, bond_after=20.0), Peer(OTHER)]
    other = DesiredWindow("uid-2", "games", RADIO, OTHER)
    windows.set_desired([replace(OPEN, device=PAD), other])
    await asyncio.sleep(10)
    assert windows.states()["uid-1"].approved == PAD
    windows.set_desired([other])
    await asyncio.sleep(30)
    assert windows.states()["uid-2"].paired == OTHER
    device = fake_bluez.objects.get(f"{HCI0}/{PAD.path_segment}", {}).get("org.bluez.Device1", {})
    assert not device.get("Bonded")


async def test_a_window_that_is_no_longer_desired_stops_listening(
    windows: PairingWindows, fake_bluez: FakeBluez
) -> None:
    windows.set_desired([OPEN])
    await asyncio.sleep(5)
    assert fake_bluez.objects[HCI0]["org.bluez.Adapter1"]["Discovering"] is True
    windows.set_desired([])
    await asyncio.sleep(1)
    assert windows.states() == {}
    assert fake_bluez.objects[HCI0]["org.bluez.Adapter1"]["Discovering"] is False


@pytest.mark.parametrize("absent", [10, 22, 300])
async def test_a_window_without_its_radio_is_tried_again_at_least_every_twenty_seconds(
    windows: PairingWindows, client: Client, fake_bluez: FakeBluez, longest_waits, absent: int
) -> None:
    fake_bluez.unplug(HCI0)
    await client.until(lambda state: not state.adapters, 1)
    windows.set_desired([OPEN])
    await asyncio.sleep(absent)
    fake_bluez.add_adapter(RADIO)
    fake_bluez.peers.append(Peer(PAD, seen_after=0.5))
    await asyncio.sleep(20.5)
    assert [seen.address for seen in windows.states()["uid-1"].seen] == [PAD]


async def test_each_change_wakes_the_loop(
    client: Client, agent: Any, fake_bluez: FakeBluez
) -> None:
    states: list[WindowState] = []
    announced = PairingWindows(
        client, agent, RECORDER, lambda: states.append(announced.states()["uid-1"])
    )
    fake_bluez.peers.append(Peer(PAD))
    announced.set_desired([replace(OPEN, device=PAD)])
    await asyncio.sleep(30)
    await announced.stop()
    assert [(state.approved, state.paired) for state in states] == [
        (None, None),
        (PAD, None),
        (None, PAD),
        # The window is open again for other requests.
        (None, PAD),
    ]


async def test_no_pairing_begins_for_a_bonded_device_that_only_another_scan_has_heard(
    windows, client, fake_bluez
):
    path, peer = fake_bluez.add_device(HCI0, PAD), Peer(PAD)
    fake_bluez.peers.append(peer)
    async with client.discovering(RADIO):
        await client.until(lambda state: state.devices[path].rssi is not None, 5)
        peer.in_range = False
        windows.set_desired([replace(OPEN, device=PAD)])
        await asyncio.sleep(30)
        assert windows.states()["uid-1"] == WindowState()
        peer.in_range, peer.rssi = True, -41
        await asyncio.sleep(30)
        assert windows.states()["uid-1"].paired == PAD


PASSKEY = ("DisplayPasskey", "uq", (12345, 0))
# Whether the device has an old bond, how it behaves, the second of the cancellation, and whether
# it has a bond in the end. It is seen after one second.
CANCELLATIONS = {
    "before it is seen": (False, {}, 0.5, False),
    "before its key exists": (False, {"bond_after": 20}, 10, False),
    "while its passkey is shown": (False, {"bond_after": 20, "agent_calls": [PASSKEY]}, 10, False),
    "after its key exists": (False, {"services_after": 20}, 10, True),
    "before its old key is removed": (True, {"outcomes": ["Failed"]}, 1.2, True),
    "after its old key is removed": (True, {"bond_after": 20}, 10, True),
    "its old key is removed, and the attempt fails": (
        True, {"bond_after": 20, "outcomes": ["Failed"]}, 10, False
    ),
    "its old key is removed, and the user declines its number": (
        True, {"agent_calls": [("RequestConfirmation", "u", (12345,))]}, 10, False
    ),
}  # fmt: skip


@pytest.mark.parametrize(
    ("had_bond", "behaviour", "second", "has_bond"), CANCELLATIONS.values(), ids=CANCELLATIONS
)
async def test_a_cancelled_pairing_goes_on_only_if_it_has_changed_a_key(
    windows, client, fake_bluez, had_bond, behaviour, second, has_bond
):
    if had_bond:
        fake_bluez.add_device(HCI0, PAD)
    fake_bluez.peers.append(Peer(PAD, class_of_device=KEYBOARD, **behaviour))
    windows.set_desired([replace(OPEN, device=PAD)])
    await asyncio.sleep(second)
    for _ in range(900):  # each plan repeats it
        windows.set_desired([replace(OPEN, is_canceled=True)])
        await asyncio.sleep(0.1)
    state, device = windows.states()["uid-1"], client.state.device(PAD)
    assert bool(device and device.bonded) is has_bond
    is_new = has_bond and calls(fake_bluez, "Pair") == 1
    assert (state.approved, state.paired) == (None, PAD if is_new else None)


async def test_a_bond_that_is_made_in_the_moment_of_the_abort_is_reported(windows, fake_bluez):
    fake_bluez.peers.append(Peer(PAD, bond_after=20))
    windows.set_desired([replace(OPEN, device=PAD)])
    await asyncio.sleep(10)
    fake_bluez.change(f"{HCI0}/{PAD.path_segment}", "org.bluez.Device1", Bonded=True)
    windows.set_desired([replace(OPEN, is_canceled=True)])
    await asyncio.sleep(10)
    assert windows.states()["uid-1"].paired == PAD


async def test_a_closing_window_does_not_disturb_the_pairing_in_the_next_one(windows, fake_bluez):
    fake_bluez.peers.append(Peer(PAD, bond_after=40, agent_calls=[PASSKEY]))
    windows.set_desired([replace(OPEN, device=PAD)])
    await asyncio.sleep(10)
    fake_bluez.hang_next("RemoveDevice")
    windows.set_desired([])
    windows.set_desired([DesiredWindow("uid-2", "games", RADIO, PAD)])
    await asyncio.sleep(35)
    assert windows.states()["uid-2"].prompt.code == "012345"
    await asyncio.sleep(60)
    assert windows.states()["uid-2"].paired == PAD


async def test_an_unexpected_error_ends_an_attempt_like_any_other(windows, fake_bluez, monkeypatch):
    fake_bluez.peers.append(Peer(PAD))
    with monkeypatch.context() as patch:
        patch.setattr(PairingWindow, "pair", AsyncMock(side_effect=KeyError))
        windows.set_desired([replace(OPEN, device=PAD)])
        await asyncio.sleep(5)
    assert windows.states()["uid-1"].failure.reason == Reason.PAIRING_FAILED
    await asyncio.sleep(30)
    assert windows.states()["uid-1"].paired == PAD


async def test_a_passkey_has_failed_when_another_follows_it(windows, client, fake_bluez):
    peer = Peer(PAD, bond_after=10, services_after=10, outcomes=["AuthenticationFailed"])
    peer.agent_calls = [PASSKEY]
    fake_bluez.peers.append(peer)
    windows.set_desired([replace(OPEN, device=PAD)])
    shown = []
    for _ in range(80):
        await asyncio.sleep(0.5)
        state = windows.states()["uid-1"]
        if state.prompt:
            peer.agent_calls = [("DisplayPasskey", "uq", (54321, 0))]
        shown.append((state.prompt and state.prompt.code, state.has_failed_code))
    assert [step for step, _ in groupby(shown)] == [
        (None, False),
        ("012345", False),
        (None, True),
        ("054321", True),
        (None, False),
    ]
