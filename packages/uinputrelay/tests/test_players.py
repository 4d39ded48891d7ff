"""``Players`` with real nodes, forwarders and threads. Pipes stand in for the kernel's devices."""

from dataclasses import replace
from queue import SimpleQueue
from types import SimpleNamespace

import pytest
from uinputrelay import DesiredPeripheral, DesiredState
from uinputrelay._engine.node import MirroredNode
from uinputrelay._engine.plan import NodeTarget
from uinputrelay._engine.players import Players
from uinputrelay._engine.seating import PAUSE, REST
from uinputrelay._forwarding.thread import ForwardingThread
from uinputrelay._handover.store import DescriptorStore
from uinputrelay._kernel.restpositions import rest_positions
from uinputrelay._kernel.state import State
from uinputrelay._model import MirrorId

from .gamepads import DUALSENSE, M30
from .pipes import MirrorPipe, NodePipe, raw

SYN = (0, 0, 0)
SOUTH, EAST = 304, 305
TAP = [(1, SOUTH, 1), SYN, (1, SOUTH, 0), SYN]
DRIFT = [(3, 0, 150), SYN]
PUSH = [(3, 0, 255), SYN]
AT_REST = State(axes=rest_positions(DUALSENSE))
MODELS = {"A": DUALSENSE, "B": DUALSENSE, "C": DUALSENSE, "S": M30}


def after(state, events):
    for kind, code, value in events:
        if kind == 1:
            state = replace(state, keys=state.keys | {code} if value else state.keys - {code})
        elif kind == 3:
            state = replace(state, axes={**state.axes, code: value})
    return state


class Mirror(MirrorPipe):
    """A mirror whose state follows from the events that it has received."""

    def __init__(self, state):
        super().__init__(state)
        self.received = []

    def state(self):
        events = self.written()
        self.received += events
        self.current = after(self.current, events)
        return self.current

    def take(self):
        self.state()
        events, self.received = self.received, []
        return events


class Store(DescriptorStore):
    """Keeps data for the next ``Players``, as the relay's parent process does."""

    def __init__(self):
        super().__init__()
        self.data = {}

    def keep_data(self, name, data):
        self.data[name] = data

    def take_data(self, name):
        return self.data.get(name, b"")


class Relay:
    """The part of the engine that calls ``Players``. A game has the gamepads of ``models``."""

    def __init__(self, models=MODELS, guests=""):
        self.models = models
        self.guests = guests
        self.now = 1000.0
        self.count = 0
        self.store = Store()
        self.wanted = {}
        self.cabled = set()
        self.groups = (tuple(models),)
        self.devices = {
            name: NodePipe(State(axes=rest_positions(it))) for name, it in models.items()
        }
        self.mirrors = {name: Mirror(State(axes=rest_positions(it))) for name, it in models.items()}
        self.connections = {}
        self.start()

    def start(self):
        """Start the relay, or a new one after a kill."""
        self.nodes = {
            name: MirroredNode(MirrorId(name, "f"), it, 0) for name, it in self.models.items()
        }
        for name, node in self.nodes.items():
            node.set_mirror(self.mirrors[name])
            node.target = NodeTarget(types=None, guest=name in self.guests)
            node.reserved = name not in self.guests
            node.input_node = self.connections.get(name)
        self.players = Players(self.nodes, self.store, lambda: self.now)
        self.update()
        for name in self.connections:
            self.nodes[name].forwarder.start(self.devices[name], None)

    def reserve(self, names, is_reserved):
        for name in names:
            self.nodes[name].reserved = is_reserved
        self.update()

    def update(self, off=""):
        pads = (
            DesiredPeripheral(
                name,
                disconnected_by="device" if name == off else "",
                wanted_seat=self.wanted.get(name, ""),
            )
            for name in self.models
        )
        state = DesiredState(tuple(pads), player_groups=self.groups)
        return self.players.update(state, self.cabled.__contains__)

    def want(self, **seats):
        self.wanted = seats
        self.update()

    def connect(self, name):
        self.count += 1
        node = self.nodes[name]
        node.input_node = self.connections[name] = SimpleNamespace(sysfs_path=f"input{self.count}")
        self.update()
        node.forwarder.start(self.devices[name], None)

    def play(self, names):
        for name in names:
            self.connect(name)
            self.send(name, TAP)

    def switch_off(self, name):
        del self.connections[name]
        self.nodes[name].input_node = None
        self.nodes[name].forwarder.stop()
        self.update(off=name)

    def wait(self, seconds):
        self.update()
        self.now += seconds

    def send(self, name, events):
        """Return the gamepads whose mirrors get anything for these events."""
        device = self.devices[name]
        for mirror in self.mirrors.values():
            mirror.take()
        device.put(raw(*events))
        device.current = after(device.current, events)
        ended = SimpleQueue()
        ForwardingThread(device.fd, self.nodes[name].forwarder, ended.put).stop()
        if not ended.empty():
            self.update()
        received = {name: mirror.take() for name, mirror in self.mirrors.items()}
        assert events in received.values()
        return "".join(name for name in received if received[name])

    @property
    def seats(self):
        """The mirrors that A, B and C feed."""
        return "".join(self.nodes[name].seat.address for name in "ABC")

    @property
    def held(self):
        return {name: it.state().keys for name, it in self.mirrors.items() if it.state().keys}

    def close(self):
        for pipe in (*self.devices.values(), *self.mirrors.values()):
            pipe.close()


@pytest.fixture
def relay():
    relay = Relay()
    yield relay
    relay.close()


@pytest.mark.parametrize("press", [TAP, PUSH], ids=["button", "stick"])
def test_the_first_press_reaches_only_player_1(relay, press):
    relay.connect("B")
    assert relay.seats == "ABC"
    assert relay.send("B", press) == "A"


def test_a_button_that_is_down_before_the_relay_reads_reaches_only_player_1(relay):
    relay.devices["B"].current = replace(AT_REST, keys=frozenset({SOUTH}))
    relay.connect("B")
    assert (relay.nodes["B"].holds_press, relay.held) == (True, {})
    relay.update()
    assert relay.held == {"A": {SOUTH}}


def test_a_press_that_is_held_back_ends_with_its_connection(relay):
    relay.devices["B"].current = replace(AT_REST, keys=frozenset({SOUTH}))
    relay.connect("B")
    assert relay.nodes["B"].holds_press
    relay.switch_off("B")
    relay.devices["B"].current = AT_REST
    relay.connect("B")
    relay.update()
    assert (relay.seats, relay.nodes["B"].holds_press) == ("ABC", False)
    assert relay.send("B", [(1, EAST, 1), SYN]) == "A"
    assert relay.held == {"A": {EAST}}


def test_a_drifting_stick_takes_no_player_and_keeps_none(relay):
    relay.connect("A")
    relay.wait(REST - 1)
    assert relay.send("A", DRIFT) == "A"
    relay.wait(1)
    relay.send("A", [(3, 0, 128), SYN])
    relay.play("B")
    assert relay.seats == "BAC"


@pytest.mark.parametrize(("is_played", "mirror"), [(True, "B"), (False, "A")])
def test_the_compiled_forwarding_shows_whether_a_gamepad_is_played(relay, is_played, mirror):
    relay.play("A")
    relay.wait(PAUSE - 1)
    if is_played:
        relay.send("A", TAP)
    relay.wait(2)
    relay.connect("B")
    assert relay.send("B", TAP) == mirror


def test_a_gamepad_that_only_charges_keeps_no_player(relay):
    relay.cabled = {"A"}
    relay.connect("A")
    relay.play("B")
    assert relay.send("A", TAP) == "B"


def test_off_and_on_moves_up(relay):
    relay.play("AB")
    relay.switch_off("A")
    assert relay.send("B", TAP) == "B"
    relay.switch_off("B")
    relay.connect("B")
    assert relay.send("B", TAP) == "A"


@pytest.mark.parametrize(("seconds", "mirror"), [(PAUSE - 1, "B"), (PAUSE, "A")])
def test_a_new_game_knows_which_gamepad_has_rested(relay, seconds, mirror):
    relay.play("AB")
    relay.reserve(MODELS, False)
    relay.wait(seconds)
    relay.reserve(MODELS, True)
    assert relay.send("B", TAP) == mirror


def test_a_mirror_that_is_not_reserved_gets_no_events_of_another_gamepad(relay):
    relay.reserve("A", False)
    relay.connect("C")
    assert relay.send("C", TAP) == "B"
    relay.want(C="A")
    assert relay.send("C", TAP) == "B"
    relay.reserve("B", False)
    assert relay.send("C", TAP) == "C"


@pytest.mark.parametrize("end", ["take_mirror", "close"])
def test_no_gamepad_feeds_a_mirror_that_has_ended(relay, end, monkeypatch):
    relay.play("CB")
    relay.send("C", [(1, SOUTH, 1), SYN])
    with monkeypatch.context() as patch:
        patch.setattr(relay.mirrors["A"], "close", lambda: None)
        getattr(relay.nodes["A"], end)()
    assert relay.held == {"C": {SOUTH}}
    assert relay.send("C", TAP) == "C"


def test_an_exchange_in_a_running_game_leaves_no_button_held(relay):
    relay.play("AB")
    relay.send("A", [(1, SOUTH, 1), (3, 0, 255), SYN])
    relay.send("B", [(1, EAST, 1), SYN])
    relay.want(B="A")
    assert relay.held == {"A": {EAST}, "B": {SOUTH}}
    assert [relay.mirrors[name].state().axes[0] for name in "AB"] == [128, 255]
    relay.send("A", [(1, SOUTH, 0), SYN])
    relay.send("B", [(1, EAST, 0), SYN])
    assert relay.held == {}


def test_a_gamepad_releases_the_mirror_that_it_leaves_to_one_that_is_off(relay):
    relay.play("A")
    relay.send("A", [(1, SOUTH, 1), SYN])
    relay.want(A="C")
    assert relay.held == {"C": {SOUTH}}


def test_a_gamepad_can_take_only_the_seats_of_its_family(relay):
    assert [relay.players.seats_for(name) for name in "BS"] == [("A", "B", "C"), ()]


def test_a_chosen_seat_lasts_and_the_first_press_does_not_undo_it(relay):
    relay.connect("A")
    relay.want(A="C")
    assert relay.players.granted_seat_of("A") == "C"
    relay.want()
    assert (relay.players.granted_seat_of("A"), relay.send("A", TAP)) == ("", "C")


@pytest.mark.parametrize("is_killed", [False, True])
def test_a_seat_is_granted_once_even_if_the_gamepad_moves_on(relay, is_killed):
    relay.play("A")
    relay.want(A="C")
    relay.switch_off("A")
    relay.play("A")
    if is_killed:
        relay.start()
    relay.update()
    assert (relay.send("A", TAP), relay.players.granted_seat_of("A")) == ("A", "C")
    relay.want()
    relay.want(A="C")
    assert relay.send("A", TAP) == "C"


def test_a_relay_that_is_killed_before_it_grants_a_seat_leaves_that_to_the_next(relay):
    relay.play("AB")
    relay.wanted = {"B": "A"}
    relay.start()
    relay.start()
    assert (relay.send("A", TAP), relay.send("B", TAP)) == ("B", "A")


@pytest.mark.parametrize("wanted", [{"A": "B", "B": "A"}, {"A": "B", "B": "C", "C": "A"}])
def test_different_seats_are_granted_together(relay, wanted):
    relay.play("ABC")
    relay.want(**wanted)
    assert {name: relay.players.seat_of(name) for name in wanted} == wanted


def test_two_gamepads_that_want_the_same_seat_get_it_in_turn(relay):
    relay.play("ABC")
    for _ in range(3):
        relay.want(B="A", C="A")
        assert (relay.seats, relay.players.granted_seat_of("C")) == ("BAC", "")
    relay.want(C="A")
    assert relay.seats == "BCA"


@pytest.mark.parametrize(("playing", "wanted"), [("A", "A"), ("AB", "S"), ("AB", "STRANGER")])
def test_a_seat_that_cannot_be_granted_changes_nothing(relay, playing, wanted):
    relay.play(playing)
    relay.want(B=wanted)
    assert (relay.seats, relay.players.granted_seat_of("B")) == ("ABC", "")


def test_a_clone_that_an_earlier_relay_has_exchanged_returns_to_its_own_mirror(relay, monkeypatch):
    relay.play("CAB")
    assert relay.players.seat_of("C") == "A"
    monkeypatch.setitem(MODELS, "C", M30)
    relay.start()
    assert relay.send("C", TAP) == "C"
    assert {relay.send("A", TAP), relay.send("B", TAP)} == {"A", "B"}
