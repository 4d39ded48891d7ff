"""A radio that has stopped answering is reported and reset, and a healthy radio never is."""

import struct
from dataclasses import replace
from itertools import count
from unittest.mock import AsyncMock

import pytest
from bluetooth_operator.act.action_handler import ActionHandler
from bluetooth_operator.act.bluez.le_commands import LeCommands
from bluetooth_operator.doctor.facts import Facts
from bluetooth_operator.doctor.radio_checks import radios
from bluetooth_operator.observe import hci, radio_faults
from bluetooth_operator.observe.hci import KernelRadio, parse_radio
from bluetooth_operator.observe.unresponsive_radio_reset import Liveness, next_liveness
from bluetooth_operator.plan.actions import SetPowered, TakeDown
from bluetooth_operator.plan.pairing import hints
from bluetooth_operator.plan.plan import plan
from bluetooth_operator.plan.radios.node_problem import node_problem
from bluetooth_operator.plan.radios.not_ready_reasons import radio_problem
from bluetooth_operator.settings.validation import check
from bluetooth_operator.world import RadioFaults
from bluezclient import Availability, State
from bluezclient.storage import KernelAdapter

from .conftest import RADIO
from .test_le_devices import kernel
from .test_peripherals import conditions

UP = KernelRadio(index=0, address=RADIO)
HOUR = range(10, 3600, 10)
HUNG = RadioFaults(unresponsive=frozenset({RADIO}), to_reset=frozenset({RADIO}))


def watch(looks, radio=lambda _: UP, answers_after=None, has_devices=True, state=None):
    """Look at these times until a reset is due. Return the times of the probes and of the reset."""
    state = state or Liveness(radio=radio(0), silent_since=0)
    probes, waiting = [], []
    for now in looks:
        is_answered = answers_after is not None and any(at + answers_after <= now for at in waiting)
        state = next_liveness(
            state, radio(now), now, is_answered=is_answered, has_devices=has_devices
        )
        if state.needs_reset:
            return probes, now, state
        if state.probed_at is None:
            waiting = []
        elif state.probed_at == now:
            probes.append(now)
            waiting.append(now)
    return probes, None, state


# What the radio does, and when the operator looks -> the second of the reset, or None for never.
RESETS = {
    "it hangs during a game": ({}, 60),
    "it hangs while nothing is connected": ({"has_devices": False}, 150),
    "it hangs, and the kernel sends a command": (
        {"has_devices": False, "radio": lambda now: replace(UP, commands=now >= 10)}, 40
    ),
    "it answers each probe with garbage": (
        {"radio": lambda now: replace(UP, events=max(now, 30))}, 60
    ),
    "it is silent and answers": ({"answers_after": 0.01}, None),
    "it needs 25 seconds for each answer": ({"answers_after": 25}, None),
    "it answers nothing, but input arrives": ({"radio": lambda now: replace(UP, data=now)}, None),
    "it answers nothing, but a key arrives every 50 seconds": (
        {"radio": lambda now: replace(UP, data=now // 50)}, None
    ),
    "it is blocked, off or loading its firmware": (
        {"radio": lambda _: replace(UP, is_up=False)}, None
    ),
    "the node stands still for an hour after a probe is lost": ({"looks": [30, 3630, 3640]}, None),
    "the operator looks a hundred times in a second": (
        {"looks": [30 + step / 100 for step in range(100)]}, None
    ),
}  # fmt: skip


@pytest.mark.parametrize(("story", "expected"), RESETS.values(), ids=RESETS)
def test_only_repeated_unanswered_probes_lead_to_a_reset(story, expected):
    assert watch(**{"looks": HOUR, **story})[1] == expected


@pytest.mark.parametrize(
    ("story", "most"),
    [
        ({"has_devices": False}, 30),
        ({"has_devices": True}, 90),
        ({"radio": lambda now: replace(UP, data=now)}, 0),
        ({"radio": lambda now: replace(UP, events=now, commands=now)}, 0),
        ({"radio": lambda _: replace(UP, is_up=False)}, 0),
    ],
    ids=["idle", "a silent device", "a game", "a scan", "off"],
)
def test_a_healthy_radio_gets_few_probes_in_an_hour(story, most):
    assert len(watch(HOUR, answers_after=0, **story)[0]) <= most


def look(state, now, **radio):
    return next_liveness(state, replace(UP, **radio), now, is_answered=False, has_devices=True)


def test_a_radio_that_hangs_again_is_reset_less_and_less_often_until_it_has_worked_for_an_hour():
    state, began, waits = None, 0, []
    for healthy_seconds in (0, 0, 3600, 0):
        _, reset, state = watch(count(began + 10, 10), state=state)
        waits.append(reset - began)
        state = look(state, reset, is_up=False)
        assert (state.is_unresponsive, state.needs_reset) == (True, False)
        began = reset + healthy_seconds
        state = look(state, began)
        assert not state.is_unresponsive
    assert waits == [60, 90, 150, 60]


def test_the_watch_looks_again_before_it_asks_for_a_reset(build, monkeypatch):
    """Input that has arrived since the last look must prevent the reset."""
    radios, times, sent = [UP], count(0, 10), []
    probe = type("Probe", (), {"is_answered": lambda _: False, "close": lambda _: None})()
    probe.send = lambda: sent.append("probe")
    monkeypatch.setattr(hci, "open_socket", object)
    monkeypatch.setattr(hci, "read_radios", lambda _: [*radios, replace(UP, index=1)])
    monkeypatch.setattr(radio_faults, "Probe", lambda index: probe if index == 0 else 1 / 0)
    loop = type("Loop", (), {"time": lambda _: next(times)})
    monkeypatch.setattr(radio_faults.asyncio, "get_running_loop", loop)
    watched = radio_faults.RadioWatch(lambda: build.world(device=build.pad()).bluez, lambda: None)
    watched.probe_only(frozenset({RADIO}))
    for _ in range(7):
        watched._look()
    assert (len(sent), watched.faults()) == (4, replace(HUNG, hangs={RADIO: 1}))
    radios[0] = replace(UP, data=1)
    assert watched.faults() == RadioFaults(hangs={RADIO: 1})


def resets(world):
    return [action for action in plan(world).actions if isinstance(action, TakeDown)]


def test_neither_a_player_nor_a_lost_api_server_delays_the_reset(build):
    cluster = build.cluster(bonds=[build.stored()])
    world = build.world(
        device=build.pad(), prepared=(build.claim(),), cluster=cluster, radio_faults=HUNG
    )
    assert resets(world) == resets(replace(world, api_reachable=False)) == [TakeDown(RADIO, "hci0")]
    assert node_problem(world)[0] == conditions(world)["Ready"][1] == "AdapterNotResponding"


def test_a_radio_that_is_blocked_or_waits_for_its_back_off_is_not_reset(build):
    blocked = build.radio(powered=False, power_state="off-blocked")
    world = build.world(adapter=blocked, radio_faults=HUNG)
    assert (resets(world), radio_problem(world, RADIO)[0]) == ([], "AdapterBlocked")
    assert resets(build.world(radio_faults=replace(HUNG, to_reset=frozenset()))) == []


def test_a_radio_that_was_taken_down_is_switched_on(build):
    faults = replace(HUNG, to_reset=frozenset())
    world = build.world(adapter=build.radio(powered=False), radio_faults=faults)
    assert SetPowered(RADIO, True) in plan(world).actions


async def test_the_helper_takes_the_radio_down_and_without_it_the_error_says_so(tmp_path_factory):
    folder = tmp_path_factory.mktemp("b")
    handler = ActionHandler(
        None, AsyncMock(), None, None, None, "system", le_commands=LeCommands(folder)
    )
    with pytest.raises(OSError, match="needs the bluetoothd of the operator's pod"):
        await handler.execute(TakeDown(RADIO, "hci0"))
    async with kernel(folder, None) as received:
        await handler.execute(TakeDown(RADIO, "hci0"))
    assert received == ["1"]  # the low byte of the command


NO_FIRMWARE = RadioFaults(not_set_up=("hci1",))
MESSAGES = {
    "a new radio without firmware": (
        {"adapter": None, "radio_faults": NO_FIRMWARE},
        "AdapterSetupFailed",
        "could not set up the radio hci1. Usually its firmware is missing",
    ),
    "a radio that cannot be switched on": (
        {"powered": False, "failures": {SetPowered(RADIO, True).target: "Failed"}},
        "AdapterPoweredOff",
        'cannot be switched on: Failed. The operator tries again. Run "sudo dmesg',
    ),
    "a reset that fails": (
        {"radio_faults": HUNG, "failures": {TakeDown(RADIO, "hci0").target: "no helper"}},
        "AdapterNotResponding",
        "The operator cannot reset it: no helper.",
    ),
}


@pytest.mark.parametrize(("facts", "reason", "words"), MESSAGES.values(), ids=MESSAGES)
def test_a_radio_that_does_not_work_is_reported_as_what_it_is(build, facts, reason, words):
    facts = dict(facts)
    radio = build.radio(powered=facts.pop("powered", True))
    found, message = node_problem(build.world(**{"adapter": radio, **facts}))
    assert (found, words in message) == (reason, True), message


def test_the_adapter_of_a_radio_that_has_lost_its_firmware_names_the_firmware(build):
    _, message = radio_problem(build.world(adapter=None, radio_faults=NO_FIRMWARE), RADIO)
    assert "is unplugged or does not work" in message
    assert "firmware-realtek" in message


@pytest.mark.parametrize(
    ("facts", "words"),
    [
        ({}, ""),
        ({"radio_faults": RadioFaults(without_le=frozenset({RADIO}))}, "Bluetooth 4.0 or later"),
        ({"settings": check({"main.conf": b"ControllerMode=bredr"})}, "ControllerMode=bredr"),
    ],
)
def test_a_pairing_says_why_the_radio_cannot_see_le_devices(build, facts, words):
    world = build.world(cluster=build.cluster(requests=[build.request_object()]), **facts)
    hint = hints.without_le(world, world.objects.requests[0])
    assert (bool(hint), words in hint) == (bool(words), True)


DOWN = {"is_up": False, "has_answered": False}
# The kernel's radio, which bluetoothd does not show -> a part of doctor's text and of its command.
DOCTOR = {
    "no firmware": ({**DOWN, "address": None}, "could not set up radio hci0", "dmesg"),
    "a later command has failed": ({"is_up": False}, "could not set up radio hci0", "dmesg"),
    "it loads its firmware": ({**DOWN, "is_initialising": True}, "still setting up", "dmesg"),
    "an address from the factory": ({**DOWN, "is_unconfigured": True}, "factory", "public-addr"),
    "no address": ({"is_up": False, "address": None}, "has no address", "public-addr"),
    "a program has taken it": ({}, "exclusively", "lsof"),
}


def doctor(radio, **facts):
    known = {"radios": (KernelAdapter(0, radio.address),), "radio_states": {0: radio}}
    (finding,) = radios(Facts(node="desk", **known, **facts))
    return finding


@pytest.mark.parametrize(("radio", "text", "command"), DOCTOR.values(), ids=DOCTOR)
def test_doctor_tells_the_states_of_an_unusable_radio_apart(radio, text, command):
    finding = doctor(replace(UP, **radio), bluez=State(availability=Availability.AVAILABLE))
    assert (finding.status, text in finding.text) == ("problem", True), finding
    assert command in finding.command


def test_doctor_reports_a_radio_that_does_not_answer_and_one_without_le():
    assert "does not answer commands" in doctor(UP, unresponsive=frozenset({0})).text
    finding = doctor(replace(UP, supports_le=False))
    assert (finding.status, "Low Energy" in finding.text) == ("ok", True)


@pytest.mark.parametrize(
    ("flags", "expected"),
    [
        (0x005, {}),
        (0x006, {"is_up": False, "is_initialising": True}),
        (0x007, {"is_up": False, "is_initialising": True}),
        (0x100, {"is_up": False, "is_unconfigured": True}),
    ],
)
def test_the_kernels_structure_is_read(flags, expected):
    address = bytes.fromhex(RADIO.dashes.replace("-", ""))[::-1]
    features = bytes([0, 0, 0, 0, 0x40, 0, 0, 0])
    members = (0, b"hci0", address, flags, 0, features, 0, 0, 0, 1021, 8, 64, 1, *range(10))
    info = struct.pack("@H8s6sIB8s3I4H10I", *members)
    assert parse_radio(info) == replace(UP, commands=2, events=3, data=5 + 7, **expected)
