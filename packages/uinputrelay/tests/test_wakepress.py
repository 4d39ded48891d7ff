"""The conditions for a wake press, and the node that receives it."""

from __future__ import annotations

from dataclasses import replace

import pytest
from inputid import codes
from uinputrelay import AbsInfo, DesiredNode, DesiredPeripheral, Snapshot
from uinputrelay._engine.node import MirroredNode, NodeTarget
from uinputrelay._engine.wakepress import WakePresses
from uinputrelay._inputs.discovery import InputNode
from uinputrelay._inputs.matching import nodes_by_id

ADDRESS = "A0:AB:51:33:B7:12"
PAD = Snapshot("Pad", 5, 1, 2, 3, types={codes.EV_KEY: (codes.BTN_GAMEPAD,)})
XBOX = Snapshot(
    "Xbox Wireless Controller", 5, 0x045E, 0x0B13, 0x0515,
    types={codes.EV_KEY: (codes.KEY_RECORD, 304, 305), codes.EV_ABS: (0, 1)},
    absinfo={0: AbsInfo(0, 0, 65535), 1: AbsInfo(0, 0, 65535)},
)  # fmt: skip
FIRST = Snapshot("First", 5, 1, 2, 3, types={codes.EV_KEY: (30,)})
SECOND = Snapshot("Second", 5, 1, 2, 3, types={codes.EV_KEY: (30,)})
KEYS = frozenset({codes.EV_KEY})


class FakeForwarder:
    """Records the keys that are pressed on the mirror."""

    def __init__(self) -> None:
        self.pressed: list[int] = []
        self.before_next = None

    def press(self, code: int) -> None:
        self.pressed.append(code)


class Remote:
    """A peripheral with its nodes, as the engine has them after a reconcile."""

    def __init__(self, *snapshots: Snapshot, types: frozenset[int] | None = KEYS) -> None:
        self.listed = tuple(DesiredNode(snapshot, types) for snapshot in snapshots)
        mirror_ids = nodes_by_id(self.desired(None))
        self.nodes = [
            MirroredNode(mirror_id, snapshot, n)
            for n, (mirror_id, snapshot) in enumerate(zip(mirror_ids, snapshots, strict=True))
        ]
        self.forwarders = [FakeForwarder() for _ in self.nodes]
        for node, forwarder in zip(self.nodes, self.forwarders, strict=True):
            node.target = NodeTarget(types)
            node.forwarder = forwarder  # type: ignore[assignment]
        self.presses = WakePresses({node.mirror_id: node for node in self.nodes})

    def desired(self, awake: bool | None) -> DesiredPeripheral:
        return DesiredPeripheral(ADDRESS, None, self.listed, awake=awake)

    def apply(self, *states: bool | None) -> None:
        """Apply one desired state after another."""
        for awake in states:
            self.presses.set_peripherals([self.desired(awake)])
            self.presses.update()

    def connect(self, node: MirroredNode) -> None:
        """Add an input node that is being read."""
        node.input_node = InputNode("input1", "/dev/input/event1", 65, "", "", "", 1, settled=True)
        node.source = object()  # type: ignore[assignment]

    def appear(self, *order: int) -> list[bool]:
        """Let input nodes appear in this order; return for each node whether it gets the press."""
        for n in order:
            self.presses.input_appeared(self.nodes[n])
        return [node.before_start is not None for node in self.nodes]

    def read(self, node: MirroredNode) -> None:
        """Begin to read an input node that has appeared, as the engine does next."""
        self.connect(node)
        call, node.before_start = node.before_start, None
        if call is not None:
            call()

    @property
    def pressed(self) -> list[list[int]]:
        return [forwarder.pressed for forwarder in self.forwarders]


RETURNS: dict[str, tuple[Remote, tuple[bool | None, ...], tuple[int, ...], list[bool]]] = {
    "it was asleep": (Remote(FIRST), (True, None, False), (0,), [True]),
    "it was asleep when the relay started": (Remote(FIRST), (False,), (0,), [True]),
    "its sleep is uncertain now, as after a restart of the client": (
        Remote(FIRST), (False, None), (0,), [True],
    ),
    "it is certain again": (Remote(FIRST), (False, None, False), (0,), [True]),
    "it was awake": (Remote(FIRST), (True,), (0,), [False]),
    "it was disconnected for another reason": (Remote(FIRST), (True, None), (0,), [False]),
    "a gamepad has no keyboard key": (Remote(PAD), (False,), (0,), [False]),
    "a gamepad with a keyboard key": (Remote(XBOX), (False,), (0,), [False]),
    "its EV_KEY events are not forwarded": (
        Remote(FIRST, types=frozenset({codes.EV_REL})), (False,), (0,), [False],
    ),
    "every event type is forwarded": (Remote(FIRST, types=None), (False,), (0,), [True]),
    "only the first node that qualifies, regardless of the order of appearance": (
        Remote(PAD, FIRST, SECOND), (False,), (2, 0, 1), [False, True, False],
    ),
}  # fmt: skip


@pytest.mark.parametrize(("remote", "states", "order", "pressed"), RETURNS.values(), ids=RETURNS)
def test_an_input_node_that_appears_gets_the_press_that_the_device_is_owed(
    remote: Remote, states: tuple[bool | None, ...], order: tuple[int, ...], pressed: list[bool]
) -> None:
    remote.apply(*states)
    assert remote.appear(*order) == pressed


def test_one_sleep_causes_one_press() -> None:
    remote = Remote(FIRST)
    remote.apply(False)
    assert remote.appear(0) == [True]
    remote.read(remote.nodes[0])
    remote.apply(False, True)
    assert remote.appear(0) == [False]
    assert remote.pressed == [[codes.KEY_UNKNOWN]]


def test_a_peripheral_that_is_no_longer_desired_gets_no_press() -> None:
    remote = Remote(FIRST)
    remote.apply(False)
    remote.presses.set_peripherals([])
    remote.apply(None)
    assert remote.appear(0) == [False]


def test_an_existing_input_node_gets_the_press_when_the_client_says_that_the_device_is_awake() -> (
    None
):
    remote = Remote(FIRST)
    remote.connect(remote.nodes[0])
    remote.apply(True, False)
    assert remote.pressed == [[]]
    remote.apply(None)  # the radio was switched off
    assert remote.pressed == [[]]
    remote.apply(True, None, True)
    assert remote.pressed == [[codes.KEY_UNKNOWN]]


def test_an_existing_input_node_gets_the_press_before_its_next_event() -> None:
    remote = Remote(PAD, FIRST)
    remote.connect(remote.nodes[0])
    remote.connect(remote.nodes[1])
    remote.apply(False)
    calls = [forwarder.before_next for forwarder in remote.forwarders]
    for call in calls:
        assert call is not None
        call()
    assert remote.pressed == [[], [codes.KEY_UNKNOWN]]
    remote.apply(True)
    assert remote.pressed == [[], [codes.KEY_UNKNOWN]]
    assert [forwarder.before_next for forwarder in remote.forwarders] == [None, None]


def test_a_press_waits_until_an_input_node_appears() -> None:
    remote = Remote(FIRST)
    remote.apply(False, True)
    assert remote.pressed == [[]]
    assert remote.forwarders[0].before_next is None
    assert remote.appear(0) == [True]


def test_a_link_that_fails_again_before_the_node_is_read_does_not_lose_the_press() -> None:
    remote = Remote(FIRST)
    remote.apply(False)
    assert remote.appear(0) == [True]
    remote.nodes[0].input_node = InputNode("input1", "", 65, "", "", "", 1, settled=True)
    remote.nodes[0].detach()
    remote.apply(True, None)
    assert remote.appear(0) == [True]


def test_the_press_waits_for_its_node_if_another_node_of_the_device_appears_first() -> None:
    remote = Remote(PAD, FIRST)
    remote.apply(False)
    remote.appear(0)
    remote.read(remote.nodes[0])
    remote.apply(True)
    assert remote.appear(1) == [False, True]
    remote.read(remote.nodes[1])
    assert remote.pressed == [[], [codes.KEY_UNKNOWN]]


def test_a_device_that_returned_while_no_claim_wanted_its_keys_is_owed_no_press_later() -> None:
    remote = Remote(FIRST, types=frozenset())
    remote.connect(remote.nodes[0])
    remote.apply(False, True)
    remote.nodes[0].target = NodeTarget(KEYS)
    remote.apply(True)
    assert remote.forwarders[0].before_next is None


def test_a_press_that_is_owed_is_not_sent_once_it_is_switched_off() -> None:
    remote = Remote(FIRST)
    remote.connect(remote.nodes[0])
    remote.apply(True, False)
    remote.presses.set_peripherals([replace(remote.desired(True), wake_press=False)])
    remote.presses.update()
    remote.apply(True)
    assert remote.forwarders[0].pressed == []
