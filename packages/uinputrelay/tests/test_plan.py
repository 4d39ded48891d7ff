"""Which mirrors exist, which input node belongs to each, and what is forwarded."""

from __future__ import annotations

from dataclasses import replace

import pytest
from uinputrelay import Axis, DesiredNode, DesiredPeripheral, DesiredState, ReservedNumber, Snapshot
from uinputrelay._engine.plan import Found, Node, NodeTarget, Plan, attached_inputs, plan
from uinputrelay._inputs.discovery import InputNode
from uinputrelay._model import MAX_NODES, MirrorId

OLD, NEW = (Snapshot("Pad", 5, 1, 2, version) for version in (0x8100, 0x8111))
MOTION = Snapshot("Pad Motion Sensors", 5, 1, 2, 0x8100)
PAD = MirrorId("AA", OLD.fingerprint)
LISTED = DesiredState((DesiredPeripheral("AA", None, (DesiredNode(OLD, None),)),))
UNLISTED = DesiredState((DesiredPeripheral("AA"),))


def event(number: int) -> InputNode:
    return InputNode(
        f"input{number}",
        f"/dev/input/event{number}",
        number,
        f"{number}",
        "",
        "",
        number,
        settled=True,
    )


def planned(desired, known=None, snapshots=(), age=0.0, **options) -> Plan:
    """Plan with one input node for each snapshot; None is one that cannot be read."""
    found = [Found(event(number), snapshot, age) for number, snapshot in enumerate(snapshots)]
    attached = attached_inputs(desired, known or {}, {})
    return plan(desired, known or {}, {"AA": found}, attached, **options)


# The input nodes of a device that is listed with OLD -> its nodes at once and after two seconds,
# and those that were replaced then.
RETURNS = {
    "the same node": ([OLD], [OLD], [OLD], []),
    "an additional node": ([OLD, MOTION], [OLD, MOTION], [OLD, MOTION], []),
    "a second identical node": ([OLD, OLD], [OLD], [OLD, OLD], []),
    "another firmware version": ([NEW], [OLD], [OLD, NEW], [OLD]),
    "another node, and one that cannot be read": ([NEW, None], [OLD], [OLD, NEW], []),
    "nothing": ([], [OLD], [OLD], []),
}


@pytest.mark.parametrize(("found", "at_once", "later", "replaced"), RETURNS.values(), ids=RETURNS)
def test_a_device_that_returns_with_other_nodes_replaces_those_that_it_no_longer_has(
    found, at_once, later, replaced
):
    first, second = (planned(LISTED, snapshots=found, age=age) for age in (0.5, 2.0))
    assert [node.snapshot for node in first.nodes.values()] == at_once
    assert first.delays == ([] if at_once == later else [1.5])
    assert [node.snapshot for node in second.nodes.values()] == later
    assert [node.snapshot for node in second.nodes.values() if node.replaced] == replaced
    assert [node.index for node in second.nodes.values()] == list(range(len(later)))


# The desired state, whether it has listed the node before, and whether its input node exists.
STAYS = {
    "it is listed and its device sleeps": (LISTED, True, False, True),
    "the client has not listed it yet": (UNLISTED, False, False, True),
    "it is no longer listed, but connected": (UNLISTED, True, True, True),
    "it is no longer listed": (UNLISTED, True, False, False),
    "its device is no longer desired": (DesiredState(), False, True, False),
}


@pytest.mark.parametrize(
    ("desired", "was_desired", "connected", "stays"), STAYS.values(), ids=STAYS
)
def test_whether_a_node_stays(desired, was_desired, connected, stays):
    known = {PAD: Node(OLD, 0, event(0) if connected else None, was_desired=was_desired)}
    assert (PAD in planned(desired, known, [OLD] * connected).nodes) is stays


RENEWED = {
    "a claim begins": (False, True, False),
    "a claim lasts": (True, True, False),
    "the last claim ends": (True, False, True),
    "there is no claim": (False, False, False),
}


@pytest.mark.parametrize(("before", "now", "renewed"), RENEWED.values(), ids=RENEWED)
def test_a_mirror_is_renewed_when_its_number_is_no_longer_reserved(before, now, renewed):
    desired = replace(LISTED, reserved=(ReservedNumber(13, 70, "AA", OLD.fingerprint),) * now)
    result = planned(desired, {PAD: Node(OLD, 0, reserved=before)})
    assert (result.nodes[PAD].reserved, result.renewed) == (now, {PAD} if renewed else set())


def test_only_listed_nodes_are_read_and_all_nodes_of_an_exclusive_device_are_grabbed():
    axes = {0: Axis(flat=8)}
    desired = DesiredState((replace(LISTED.peripherals[0], axes=axes, exclusive=True),))
    nodes = planned(desired, snapshots=[OLD, MOTION]).nodes.values()
    assert [(node.input_node, node.target) for node in nodes] == [
        (event(0), NodeTarget(None, axes, exclusive=True)),
        (event(1), NodeTarget(frozenset(), exclusive=True)),
    ]


def test_without_mirror_unlisted_only_listed_nodes_get_mirrors():
    result = planned(LISTED, snapshots=[MOTION, OLD], age=9, mirror_unlisted=False)
    assert {i: node.input_node for i, node in result.nodes.items()} == {PAD: event(1)}


def test_a_device_with_too_many_nodes_gets_mirrors_for_the_first_and_an_error():
    result = planned(UNLISTED, snapshots=[replace(OLD, version=n) for n in range(MAX_NODES + 1)])
    assert len(result.nodes) == MAX_NODES
    assert result.errors == {"AA": "more than 32 input nodes; /dev/input/event32 is not mirrored"}


def test_rest_positions_that_were_found_are_kept_until_the_client_has_them():
    known = {PAD: Node(replace(OLD, rests={0: 128}), 0)}
    assert planned(LISTED, known).nodes[PAD].snapshot.rests == {0: 128}


def test_identical_input_nodes_keep_the_mirrors_that_an_earlier_relay_gave_them():
    twin = PAD._replace(ordinal=1)
    desired = DesiredState((DesiredPeripheral("AA", None, (DesiredNode(OLD),) * 2),))
    inherited = {"input0": twin, "input1": PAD, "input9": MirrorId("BB", "gone")}
    attached = attached_inputs(desired, {}, inherited)
    result = plan(desired, {}, {"AA": [Found(event(n), OLD, 0) for n in (0, 1)]}, attached)
    assert "input9" not in attached
    assert {i: node.input_node for i, node in result.nodes.items()} == {
        PAD: event(1),
        twin: event(0),
    }


def test_a_plan_that_was_executed_changes_nothing_more():
    first = planned(LISTED, snapshots=[NEW, MOTION], age=2)
    assert planned(LISTED, first.nodes, [NEW, MOTION], age=3) == first


@pytest.mark.parametrize(
    ("new", "replaced"),
    [(replace(MOTION, name="Classic Controller"), []), (replace(MOTION, version=1), [MOTION])],
    ids=["another extension", "a node with the same name"],
)
def test_beside_a_node_that_stays_a_new_one_replaces_only_one_of_its_name(new, replaced):
    both = DesiredState((DesiredPeripheral("AA", None, (DesiredNode(OLD), DesiredNode(MOTION))),))
    nodes = planned(both, snapshots=[OLD, new], age=2.0).nodes.values()
    assert [node.snapshot for node in nodes] == [OLD, MOTION, new]
    assert [node.snapshot for node in nodes if node.replaced] == replaced


@pytest.mark.parametrize(
    ("has", "desired", "reserved", "offered", "renewed"),
    [
        (False, True, False, True, True),
        (True, False, False, True, True),
        (True, True, False, True, False),
        (False, True, True, True, False),
        (True, False, True, True, False),
        (False, True, False, False, False),
    ],
)
def test_a_mirror_is_replaced_for_rumble_unless_it_is_reserved(
    has, desired, reserved, offered, renewed
):
    snapshot = replace(OLD, types={0x15: (0x50,)})
    nodes = (DesiredNode(snapshot), DesiredNode(MOTION))
    numbers = (ReservedNumber(13, 70, "AA", snapshot.fingerprint),) * reserved
    state = DesiredState((DesiredPeripheral("AA", None, nodes, rumble=desired),), numbers)
    pad, motion = (MirrorId("AA", node.snapshot.fingerprint) for node in nodes)
    known = {pad: Node(snapshot, 0, has_rumble=has), motion: Node(MOTION, 1)}
    assert planned(state, known, offers_rumble=offered).renewed == ({pad} if renewed else set())
