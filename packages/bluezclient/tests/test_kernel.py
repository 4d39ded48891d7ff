"""A radio that has stopped answering is found, and a healthy radio never needs a reset."""

import asyncio
import struct
from dataclasses import replace
from itertools import count
from unittest.mock import MagicMock

import pytest
from bluezclient import Adapter, Availability, Device, State, _hci
from bluezclient.kernel import KernelRadio, RadioFaults, _links, _probe, _radios, _watch
from bluezclient.kernel._liveness import Liveness, Signs, next_liveness
from bluezclient.kernel._radios import CountedRadio, parse_radio

from .conftest import ADAPTER as RADIO
from .conftest import PAD

UP = CountedRadio(index=0, address=RADIO)
HOUR = range(10, 3600, 10)
HUNG = RadioFaults(unresponsive=frozenset({RADIO}), to_reset=frozenset({RADIO}))
HCI0 = "/org/bluez/hci0"
PLAYING = State(
    availability=Availability.AVAILABLE,
    adapters={HCI0: Adapter(path=HCI0, address=RADIO, powered=True)},
    devices={
        "pad": Device(path="pad", adapter=HCI0, adapter_address=RADIO, address=PAD, connected=True)
    },
)


def never(_):
    return False


def watch(
    looks,
    radio=lambda _: UP,
    answers_after=None,
    has_devices=True,
    state=None,
    delivers=never,
    connects=never,
):
    """Look at these times until a reset is due. Return the times of the probes and of the reset."""
    state = state or Liveness(radio=radio(0), silent_since=0, radio_then=radio(0))
    probes, waiting = [], []
    for now in looks:
        is_answered = answers_after is not None and any(at + answers_after <= now for at in waiting)
        signs = Signs(
            is_answered=is_answered,
            has_delivered=delivers(now),
            has_devices=has_devices,
            is_connecting=connects(now),
        )
        state = next_liveness(state, radio(now), now, signs)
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
    "it delivers garbage all the time": ({"radio": lambda now: replace(UP, events=now)}, 60),
    "it hangs, and the kernel fills its buffers": (
        {"radio": lambda now: replace(UP, sent=min(now, 20))}, 60
    ),
    "it hangs in a connection attempt that never ends": ({"connects": lambda _: True}, 90),
    "it is silent and answers": ({"answers_after": 0.01}, None),
    "it needs 25 seconds for each answer": ({"answers_after": 25}, None),
    "it answers nothing, but input arrives": ({"delivers": lambda _: True}, None),
    "it answers nothing, but streams sound": (
        {"radio": lambda now: replace(UP, sent=50 * now)}, None
    ),
    "it answers nothing, but a key arrives every 50 seconds": (
        {"delivers": lambda now: now % 50 == 0}, None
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
        ({"delivers": lambda _: True}, 0),
        ({"radio": lambda now: replace(UP, sent=50 * now)}, 0),
        ({"radio": lambda now: replace(UP, events=now, commands=now), "has_devices": False}, 30),
        ({"radio": lambda _: replace(UP, is_up=False)}, 0),
    ],
    ids=["idle", "a silent device", "a game", "sound", "a scan", "off"],
)
def test_a_healthy_radio_gets_few_probes_in_an_hour(story, most):
    assert len(watch(HOUR, answers_after=0, **story)[0]) <= most


def test_a_probe_waits_for_the_end_of_a_connection_attempt():
    probes, _, _ = watch(range(10, 60, 10), connects=lambda now: 25 <= now <= 45)
    assert probes == [50]


def test_a_probe_for_an_unanswered_command_is_not_forgotten_while_it_waits():
    story = {"radio": lambda now: replace(UP, commands=now >= 10), "has_devices": False}
    probes, _, _ = watch(range(10, 40, 10), connects=lambda now: now <= 20, **story)
    assert probes == [30]


@pytest.mark.looptime
@pytest.mark.parametrize(("attempt_ends_at", "probed_at"), [(0, 0), (20, 20), (3600, 25)])
async def test_a_single_probe_waits_too_but_not_for_ever(monkeypatch, attempt_ends_at, probed_at):
    clock = asyncio.get_running_loop().time
    began = clock()
    monkeypatch.setattr(_hci, "open_socket", MagicMock())
    monkeypatch.setattr(_radios, "read_all", lambda: {0: UP})
    monkeypatch.setattr(_links, "is_connecting", lambda *_: clock() - began < attempt_ends_at)
    monkeypatch.setattr(_probe, "Probe", MagicMock())
    assert await _probe.unresponsive_radios() == frozenset()
    assert round(clock() - began) == probed_at  # seconds of a virtual clock


def look(state, now, **radio):
    return next_liveness(state, replace(UP, **radio), now, Signs(has_devices=True))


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


def test_the_watch_looks_again_before_it_asks_for_a_reset(monkeypatch):
    """Input that has arrived since the last look must prevent the reset."""
    delivered, times, sent = {RADIO: 7}, count(0, 10), []
    monkeypatch.setattr(_links, "is_connecting", lambda *_: False)
    probe = type("Probe", (), {"is_answered": lambda _: False, "close": lambda _: None})()
    probe.send = lambda: sent.append("probe")
    monkeypatch.setattr(_hci, "open_socket", object)
    monkeypatch.setattr(_radios, "read_radios", lambda _: [UP, replace(UP, index=1)])
    monkeypatch.setattr(_watch, "Probe", lambda index: probe if index == 0 else 1 / 0)
    loop = type("Loop", (), {"time": lambda _: next(times)})
    monkeypatch.setattr(_watch.asyncio, "get_running_loop", loop)
    watched = _watch.RadioWatch(lambda: PLAYING, lambda: None, lambda: delivered)
    watched.probe_only(frozenset({RADIO}))
    for _ in range(7):
        watched._look()
    assert (len(sent), watched.faults()) == (4, replace(HUNG, hangs={RADIO: 1}))
    delivered[RADIO] = 0  # the program has restarted
    assert watched.faults().to_reset == {RADIO}
    delivered[RADIO] = 1
    assert watched.faults() == RadioFaults(hangs={RADIO: 1})


DOWN = KernelRadio(index=1, is_up=False)
SET_UPS = {
    "it never answered": (replace(DOWN, has_answered=False), None, True),
    "it waits for an address": (replace(DOWN, is_unconfigured=True), None, True),
    "it has answered, and bluetoothd does not show it": (DOWN, PLAYING, True),
    "it has answered, and bluetoothd does not run": (DOWN, State(), False),
    "it is switched off or blocked": (replace(DOWN, index=0), PLAYING, False),
    "it loads its firmware": (replace(DOWN, is_initialising=True), PLAYING, False),
    "another program uses it": (replace(DOWN, is_up=True), PLAYING, False),
}


@pytest.mark.parametrize(("radio", "bluez", "expected"), SET_UPS.values(), ids=SET_UPS)
def test_which_radio_has_failed_its_set_up(radio, bluez, expected):
    assert radio.has_failed_set_up(bluez) is expected


def test_a_radio_that_was_just_plugged_in_has_not_failed():
    watched = _watch.RadioWatch(lambda: PLAYING, lambda: None)
    radios = [CountedRadio(index=1, is_up=False, events=40)]
    assert [watched._not_set_up(radios, PLAYING, now) for now in (0, 1, 10)] == [(), (), (DOWN,)]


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
    assert parse_radio(info) == replace(UP, commands=2, events=3, sent=4, **expected)
