"""A radio that has stopped answering is reported and reset, and a healthy radio never is."""

import subprocess
from dataclasses import replace
from pathlib import Path
from unittest.mock import AsyncMock

import pytest
from bluetooth_operator.act.bluez.le_commands import LeCommands
from bluetooth_operator.doctor.facts import Cluster, Facts, NodeFiles
from bluetooth_operator.doctor.radio_checks import radios
from bluetooth_operator.observe.radio_input import frames_by_radio
from bluetooth_operator.plan.actions import SetPowered, TakeDown
from bluetooth_operator.plan.pairing import hints
from bluetooth_operator.plan.plan import plan
from bluetooth_operator.plan.radios.node_problem import node_problem
from bluetooth_operator.plan.radios.not_ready_reasons import radio_problem
from bluetooth_operator.radio_advice import set_up_advice
from bluetooth_operator.settings.validation import check
from bluezclient import Availability, State
from bluezclient.kernel import Block, KernelRadio, RadioFaults
from bluezclient.kernel._radios import CountedRadio
from uinputrelay import NodeState, Observed, PeripheralState, Snapshot

from .conftest import PAD, RADIO
from .test_le_devices import kernel
from .test_peripherals import conditions
from .wiring import action_handler

INSTALLER = Path(__file__).parent / "../../../deploy/installer/node.sh"
UP = CountedRadio(index=0, address=RADIO)
HUNG = RadioFaults(unresponsive=frozenset({RADIO}), to_reset=frozenset({RADIO}))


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
    handler = action_handler(
        None, AsyncMock(), None, None, None, "system", le_commands=LeCommands(folder)
    )
    with pytest.raises(OSError, match="needs the bluetoothd of the operator's pod"):
        await handler.execute(TakeDown(RADIO, "hci0"))
    async with kernel(folder, None) as received:
        await handler.execute(TakeDown(RADIO, "hci0"))
    assert received == ["1"]  # the low byte of the command


NO_FIRMWARE = RadioFaults(not_set_up=(KernelRadio(index=1, is_up=False, has_answered=False),))
FAILED_LATE = RadioFaults(not_set_up=(KernelRadio(index=0, address=RADIO, is_up=False),))
NO_ADDRESS = RadioFaults(not_set_up=(KernelRadio(index=0, is_up=False, is_unconfigured=True),))
MESSAGES = {
    "a new radio without firmware": (
        {"adapter": None, "radio_faults": NO_FIRMWARE},
        "AdapterSetupFailed",
        "could not set up the radio hci1. Usually its firmware is missing",
    ),
    "a radio that has failed late": (
        {"adapter": None, "radio_faults": FAILED_LATE},
        "AdapterSetupFailed",
        "could not set up the radio hci0. It has answered at first, and then failed. Restart",
    ),
    "a radio without an address": (
        {"adapter": None, "radio_faults": NO_ADDRESS},
        "AdapterSetupFailed",
        "sudo btmgmt --index 0 public-addr ADDRESS",
    ),
    "a radio that stays down after its reset": (
        {"powered": False, "radio_faults": HUNG},
        "AdapterNotResponding",
        "a reset neither cuts its power nor loads its firmware again",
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


def test_a_radio_that_has_failed_late_is_not_called_unplugged(build):
    _, message = radio_problem(build.world(adapter=None, radio_faults=FAILED_LATE), RADIO)
    assert message.startswith(f"Radio {RADIO.dashes} does not work.")
    assert "Restart the node" in message


@pytest.mark.parametrize(
    ("state", "faults"),
    [("silent", NO_FIRMWARE), ("answered", FAILED_LATE), ("unconfigured", NO_ADDRESS)],
)
@pytest.mark.repository
def test_the_installer_gives_the_same_advice(state, faults):
    (radio,) = faults.not_set_up
    script = f'. "$0"; radio_state() {{ echo {state}; }}; set_up_advice {radio.index}'
    said = subprocess.check_output(["sh", "-c", script, INSTALLER], text=True)
    assert said.strip() == set_up_advice(radio)


@pytest.mark.parametrize(
    ("types", "on_cable", "expected"),
    [({1: (304,)}, False, 5), ({1: (304,)}, True, 0), ({1: (30,), 0x14: ()}, False, 0)],
    ids=["a gamepad", "a gamepad on its cable", "a held key that the kernel repeats"],
)
def test_only_input_that_needs_the_radio_shows_that_it_works(build, types, on_cable, expected):
    node = NodeState(Snapshot("Pad", 5, 1, 1, 1, types=types), frames=5)
    relay = Observed((PeripheralState(PAD.colons, (node,), on_cable=on_cable),))
    bluez = build.world(device=build.pad()).bluez
    assert frames_by_radio(bluez, relay).get(RADIO, 0) == expected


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
    "a later command has failed": ({"is_up": False}, "then failed. Restart the node", "dmesg"),
    "it loads its firmware": ({**DOWN, "is_initialising": True}, "still setting up", "dmesg"),
    "an address from the factory": ({**DOWN, "is_unconfigured": True}, "factory", "public-addr"),
    "no address": (
        {"is_up": False, "address": None, "is_unconfigured": True},
        "has no address",
        "public-addr",
    ),
    "a program has taken it": ({}, "exclusively", "lsof"),
}


def doctor(radio, **facts):
    known = {"radios": (KernelRadio(index=0, address=radio.address),), "radio_states": {0: radio}}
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
    ("failing", "is_blocked", "status"),
    [({RADIO}, False, "problem"), ({RADIO}, True, "ok"), (set(), False, "ok")],
    ids=["resets did not help", "rfkill has its own check", "the operator keeps it off"],
)
def test_doctor_reports_a_radio_that_stays_down(failing, is_blocked, status):
    files = NodeFiles(blocks=(Block(radio="hci0", soft=is_blocked, hard=False),))
    finding = doctor(replace(UP, is_up=False), cluster=Cluster(failing=failing), files=files)
    assert finding.status == status
