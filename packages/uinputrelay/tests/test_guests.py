"""``Players`` with a group that has guests. A and B are claimed, and G and H are guests."""

from dataclasses import replace
from types import SimpleNamespace

import pytest
from uinputrelay import DesiredNode, DesiredPeripheral, DesiredState, Lights, ReservedNumber
from uinputrelay._engine.cables import Cables
from uinputrelay._engine.node import MirroredNode
from uinputrelay._engine.plan import NodeTarget, plan
from uinputrelay._inputs.ownership import select_by_address
from uinputrelay._model import MirrorId

from .gamepads import DUALSENSE, M30, XBOX
from .pipes import raw
from .test_players import AT_REST, EAST, SOUTH, SYN, TAP, Mirror, Relay

HOLD = [(1, SOUTH, 1), (3, 0, 255), SYN]
HOLD_EAST = [(1, EAST, 1), SYN]
KEY_A = 30
WITH_LETTERS = replace(DUALSENSE, types={**DUALSENSE.types, 1: (KEY_A, *DUALSENSE.types[1])})
WITH_MOTORS = replace(DUALSENSE, types={**DUALSENSE.types, 21: (80,)})


@pytest.fixture
def start():
    relays = []

    def start(names="ABGH", **models):
        relays.append(Relay(dict.fromkeys(names, DUALSENSE) | models, guests="GH"))
        return relays[-1]

    yield start
    for relay in relays:
        relay.close()


@pytest.fixture
def relay(start):
    return start()


def end_loan(relay, name):
    relay.groups = (tuple(other for other in relay.groups[0] if other != name),)
    relay.guests = relay.guests.replace(name, "")
    relay.nodes[name].target = NodeTarget(types=None)
    relay.update()


def test_the_first_press_of_a_guest_reaches_only_the_one_player_of_its_group(start):
    relay = start("AG")
    relay.connect("G")
    assert [relay.players.is_guest(name) for name in "AG"] == [False, True]
    assert relay.send("G", TAP) == "A"
    assert [relay.players.seat_of(name) for name in "AG"] == ["G", "A"]


def test_a_waiting_guest_tries_again_with_each_press_and_only_then(relay):
    relay.play("AB")
    relay.connect("G")
    assert [relay.send("G", TAP) for _ in range(3)] == ["G", "G", "G"]
    relay.switch_off("B")
    assert (relay.update(), relay.players.is_waiting("G")) == (False, True)
    assert relay.send("G", TAP) == "B"


def test_the_relay_says_whether_the_next_press_of_a_guest_gets_a_player(relay):
    relay.play("A")
    assert [relay.players.can_join(name) for name in "ABGH"] == [False, False, True, True]
    relay.play("G")
    assert not any(map(relay.players.can_join, "ABGH"))
    relay.switch_off("G")
    assert relay.players.can_join("H")


def test_a_guest_that_plays_needs_no_python_for_its_events(relay):
    relay.play("G")
    forwarder = relay.nodes["G"].forwarder
    assert (forwarder.awaits_press, forwarder.copy_target) == (False, relay.mirrors["A"].fd)


def test_a_displaced_guest_leaves_no_button_held_and_waits_for_a_new_press(relay):
    relay.play("AG")
    relay.send("G", HOLD)
    relay.connect("B")
    relay.devices["B"].current = replace(AT_REST, keys=frozenset({EAST}))
    relay.nodes["B"].forwarder.forward(raw(*HOLD_EAST))
    assert relay.update()
    assert relay.mirrors["B"].state() == relay.devices["B"].current
    relay.switch_off("A")
    assert relay.players.is_waiting("G")


@pytest.mark.parametrize("end", ["claimed", "killed", "close", "take_mirror"])
def test_the_end_of_a_loan_releases_the_player_and_disturbs_no_other(relay, end, monkeypatch):
    relay.play("BG")
    relay.send("B", HOLD_EAST)
    relay.send("G", HOLD)
    if end == "killed":
        relay.connect("A")
        relay.groups = (tuple("ABH"),)
        relay.start()
    elif end != "claimed":
        with monkeypatch.context() as patch:
            patch.setattr(relay.mirrors["G"], "close", lambda: None)
            getattr(relay.nodes["G"], end)()
    end_loan(relay, "G")
    assert not relay.players.is_guest("G")
    assert relay.mirrors["B"].state() == AT_REST
    assert (1, EAST, 1) not in relay.mirrors["B"].take()
    assert (relay.mirrors["A"].take(), relay.held["A"]) == ([], {EAST})


def test_the_mirror_of_a_former_guest_keeps_nothing_of_the_gamepad_that_fed_it(relay):
    relay.play("G")
    relay.switch_off("G")
    relay.connect("A")
    assert relay.send("A", [(3, 0, 150), SYN]) == "G"
    end_loan(relay, "G")
    assert relay.mirrors["G"].state() == AT_REST
    relay.connect("G")
    assert (relay.send("A", TAP), relay.send("G", TAP)) == ("A", "G")


def test_guests_keep_their_players_and_keep_waiting_after_a_kill(relay):
    relay.play("HAG")
    relay.start()
    assert [relay.send(name, TAP) for name in "HAG"] == ["A", "B", "G"]


NOT_LENT = {
    "it can type": ({"G": WITH_LETTERS}, ""),
    "it is another model": ({"G": M30, "H": M30}, ""),
    "another program has its mirror": ({}, "G"),
}


@pytest.mark.parametrize(("models", "reserved"), NOT_LENT.values(), ids=NOT_LENT)
def test_a_gamepad_that_cannot_be_lent_exchanges_with_nobody(start, models, reserved):
    relay = start(**models)
    relay.reserve(reserved, True)
    relay.connect("G")
    assert relay.send("G", TAP) == "G"
    assert (relay.players.is_guest("G"), relay.players.seat_of("G")) == (False, "")


def test_a_further_node_of_a_guest_stays_on_its_own_mirror(relay):
    further = relay.nodes["further"] = MirroredNode(MirrorId("G", "f", 1), DUALSENSE, 1)
    relay.mirrors["further"] = Mirror(AT_REST)
    further.set_mirror(relay.mirrors["further"])
    further.target = relay.nodes["G"].target
    relay.play("G")
    assert (relay.nodes["G"].seat.address, further.seat) == ("A", further)


@pytest.mark.parametrize(
    ("desired", "lent"), [(None, {0, 1, 3}), (frozenset({1, 2, 4}), {1}), (frozenset(), set())]
)
def test_only_the_event_types_of_buttons_and_sticks_are_lent(desired, lent):
    guest = DesiredPeripheral("G", nodes=(DesiredNode(XBOX, desired),), guest=True)
    (node,) = plan(DesiredState((guest,)), {}, {}, {}).nodes.values()
    assert node.target == NodeTarget(lent, guest=True)


def test_the_possible_seats_of_a_waiting_guest_spare_a_claimed_gamepad_that_is_on(relay):
    relay.play("AG")
    seats = {name: "".join(relay.players.seats_for(name)) for name in "AGH"}
    assert seats == {"A": "AB", "G": "AB", "H": "BH"}


def test_the_lights_follow_the_seat_and_are_off_on_the_mirror_of_a_guest(relay):
    desired = {"A": Lights(1), "B": Lights(2), "G": Lights(), "H": Lights(color="#ff0040")}
    state = DesiredState(tuple(DesiredPeripheral(name, lights=desired[name]) for name in desired))
    relay.play("AG")
    assert relay.players.lights(state) == {"A": Lights(1), "B": None, "G": Lights(2), "H": None}
    end_loan(relay, "G")
    assert relay.players.lights(state) == desired | {"H": None}


def test_rumble_follows_the_seat_and_ends_with_the_loan(relay):
    driven = {}

    def pass_output():
        for node in relay.nodes.values():
            node.target = replace(node.target, rumble=True)
            node.pass_output()

    for name, node in relay.nodes.items():
        node.rumble = SimpleNamespace(drive=lambda pad, name=name: driven.update({name: pad}))
    relay.play("AGH")
    relay.connect("B")
    pass_output()
    pads = relay.connections
    assert driven == {"A": pads["A"], "B": pads["G"], "G": None, "H": None}
    end_loan(relay, "G")
    assert driven["B"] is None


VACANT = DesiredPeripheral(
    "02:00:00:00:00:02", nodes=(DesiredNode(WITH_MOTORS, None),), rumble=True
)


def test_a_vacant_player_gets_a_reserved_mirror_with_rumble():
    number = ReservedNumber(13, 71, VACANT.address, WITH_MOTORS.fingerprint)
    (node,) = plan(DesiredState((VACANT,), (number,)), {}, {}, {}).nodes.values()
    assert (node.reserved, node.target.rumble, node.input_node) == (True, True, None)


@pytest.mark.parametrize("bus", ["0005", "0003"], ids=["radio", "cable"])
def test_a_real_gamepad_of_the_same_model_is_not_taken_for_a_vacant_player(bus):
    address = "A0:AB:51:33:B7:12"
    hid = SimpleNamespace(name=f"{bus}:054C:0CE6.0001", uniq=address, phys="", confirmed=True)
    real = SimpleNamespace(hid=hid, uniq=address, sysfs_path="input7")

    def read(_peripheral, _node):
        pytest.fail("the node was matched")

    assert select_by_address(VACANT, [real], ()).nodes == []
    assert Cables({}, hides=False).choose([replace(VACANT, cable=True)], [real], read) == {}
