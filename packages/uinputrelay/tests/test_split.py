"""The mirrors of a node have everything that it has, and none of them types on the console."""

from __future__ import annotations

from dataclasses import replace

import pytest
from hypothesis import given
from hypothesis import strategies as st
from inputid import codes, name_of
from uinputrelay import (
    AbsInfo,
    DesiredNode,
    DesiredPeripheral,
    DesiredState,
    ReservedNumber,
    Snapshot,
)
from uinputrelay._engine.plan import Node
from uinputrelay._forwarding.forwarder import only_keys
from uinputrelay._mirrors.spec import mirror_spec
from uinputrelay._mirrors.split import is_gamepad, keyboard_part
from uinputrelay._model import MirrorId

from .pipes import raw
from .test_plan import UNLISTED, planned


def node(keys, axes=(), others=None, props=()) -> Snapshot:
    types = {0: (), 1: tuple(keys), **({3: tuple(axes)} if axes else {}), **(others or {})}
    absinfo = {code: AbsInfo(0, 0, 9) for code in axes}
    return Snapshot("Device", 5, 1, 2, 3, props, types, absinfo)


TYPING = tuple(range(1, 128))
ELITE = node((*TYPING, codes.KEY_BACK, 304, 305), (0, 1, 2, 5, 9, 10, 16, 17))
KEYS = keyboard_part(ELITE)
# A node -> the keys of its second mirror.
NODES = {
    "a gamepad with a keyboard": (ELITE, TYPING),
    "a gamepad with Enter": (node((28, 304, 305), (0, 1)), (28,)),
    "a gamepad with a button to record": (node((codes.KEY_RECORD, 304, 305), (0, 1)), ()),
    "a keyboard": (node(TYPING), ()),
    "a remote with a cursor and an unknown axis": (node((28, 272), (40,), {2: (0, 1)}), ()),
    "a remote with a touchpad": (node((28, 325, 330, 352), (0, 1, 47), props=(0,)), (28, 352)),
}


@pytest.mark.parametrize(("snapshot", "keys"), NODES.values(), ids=NODES)
def test_only_a_node_that_is_more_than_a_keyboard_has_two_mirrors(snapshot, keys) -> None:
    part = keyboard_part(snapshot)
    assert (part.codes(codes.EV_KEY) if part else ()) == keys


def check_nothing_is_lost(snapshot: Snapshot) -> None:
    specs = [mirror_spec(each) for each in (snapshot, keyboard_part(snapshot)) if each]
    reported = " ".join(difference for spec in specs for difference in spec.differences)
    for kind in (codes.EV_KEY, codes.EV_REL, codes.EV_ABS, codes.EV_MSC, codes.EV_SW):
        for code in snapshot.codes(kind):
            has = any(code in spec.types.get(kind, ()) for spec in specs)
            assert has or f"{name_of(kind, code)}: omitted, because the kernel turns" in reported
    assert specs[0].props == snapshot.props
    assert not (specs[0].is_hid and (is_gamepad(snapshot) or snapshot.props))
    typing = {code for spec in specs if not spec.is_hid for code in spec.types.get(1, ())}
    assert not typing & set(range(1, codes.KEY_HOME))


def some(count: int, *likely: int):
    return st.sets(st.integers(0, count - 1) | st.sampled_from(likely), max_size=12).map(tuple)


@given(
    some(0x300, 28, 158, 238, 272, 304, 305, 330),
    some(0x40, 0, 1, 9, 16),
    st.fixed_dictionaries({}, optional={2: some(16, 0, 1), 4: some(8, 4), 5: some(16, 3)}),
    st.sampled_from([(), (0,), (1,), (6,)]),
)
def test_the_mirrors_of_any_node_have_everything_that_it_has(keys, axes, others, props) -> None:
    check_nothing_is_lost(node(keys, axes, others, props))


def test_a_key_takes_its_scan_code_to_the_second_mirror() -> None:
    button, key, end = [(4, 4, 1), (1, 304, 1)], [(4, 4, 2), (1, 30, 1)], [(0, 0, 0)]
    assert only_keys(raw(*button, *key, (3, 0, 5), *end), frozenset({30})) == raw(*key, *end)


def test_the_first_mirror_of_a_remote_with_a_touchpad_takes_the_wake_press() -> None:
    assert mirror_spec(node((28, 330), (0, 1, 47))).types[1] == (codes.KEY_UNKNOWN, 330)


WHOLE, PART = (MirrorId("AA", snapshot.fingerprint) for snapshot in (ELITE, KEYS))


def listing(*nodes: DesiredNode, reserved=()) -> DesiredState:
    return DesiredState((DesiredPeripheral("AA", None, nodes),), reserved)


LISTS = {
    "none is listed": (UNLISTED, False),
    "only the node is listed": (listing(DesiredNode(ELITE, None)), True),
    "both are read": (listing(DesiredNode(ELITE, None), DesiredNode(KEYS, None)), True),
    "the keys are not desired": (listing(DesiredNode(ELITE, None), DesiredNode(KEYS)), False),
}


@pytest.mark.parametrize(("desired", "types"), LISTS.values(), ids=LISTS)
def test_the_second_mirror_exists_with_its_node_and_is_never_missing(desired, types) -> None:
    first = planned(desired, snapshots=[ELITE, node([304])])
    for result in (first, planned(desired, first.nodes, [ELITE, node([304])])):
        assert (result.nodes[PART].part_of, result.nodes[PART].replaced) == (WHOLE, False)
        assert len({each.index for each in result.nodes.values()}) == 3
        assert result.keyboards() == ({WHOLE: PART} if types else {})


def test_the_second_mirror_is_replaced_and_removed_with_its_node() -> None:
    newer = replace(ELITE, version=4)
    both = listing(DesiredNode(ELITE), DesiredNode(KEYS))
    nodes = planned(both, snapshots=[newer], age=2).nodes
    assert [i for i, each in nodes.items() if each.replaced] == [WHOLE, PART]
    left = planned(UNLISTED, nodes, [newer], age=2).nodes.values()
    assert [each.snapshot for each in left] == [newer, keyboard_part(newer)]


@pytest.mark.parametrize("is_reserved", [True, False])
def test_a_poorer_mirror_of_an_earlier_release_stays_only_while_it_is_in_use(is_reserved) -> None:
    reserved = (ReservedNumber(13, 70, "AA", ELITE.fingerprint),) * is_reserved
    desired = listing(DesiredNode(ELITE), reserved=reserved)
    result = planned(desired, {WHOLE: Node(ELITE, 0, outdated=True)})
    assert result.renewed == (set() if is_reserved else {WHOLE})
