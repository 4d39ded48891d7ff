"""The assignment of input nodes to mirrors."""

from __future__ import annotations

from dataclasses import replace

import pytest
from uinputrelay import DesiredNode, DesiredPeripheral, Snapshot
from uinputrelay._inputs.discovery import InputNode
from uinputrelay._inputs.matching import as_listed_part, assign, mirror_ids, with_listed_name
from uinputrelay._model import MirrorId

PAD = Snapshot("Pad", 5, 1, 2, 3, types={0: (), 1: (304,)})
TOUCH = replace(PAD, name="Pad Touchpad")
NEWER = replace(PAD, version=4)
A = "A0:AB:51:33:B7:12"


def _found(
    order: int, snapshot: Snapshot | None, name: str = "Pad"
) -> tuple[InputNode, Snapshot | None]:
    name = snapshot.name if snapshot else name
    node = InputNode(f"input{order}", f"/dev/input/event{order}", order, name, A, "", order, True)
    return node, snapshot


def _id(snapshot: Snapshot, ordinal: int = 0) -> MirrorId:
    return MirrorId(A, snapshot.fingerprint, ordinal)


RULES: dict[
    str, tuple[list[tuple[InputNode, Snapshot | None]], dict[str, MirrorId], list[tuple[int, MirrorId]]]
] = {
    "each node to the mirror of its fingerprint": (
        [_found(1, TOUCH), _found(2, PAD)], {}, [(1, _id(TOUCH)), (2, _id(PAD))],
    ),
    "identical nodes in their order": ([_found(1, PAD), _found(2, PAD)], {}, [(1, _id(PAD)), (2, _id(PAD, 1))]),
    "the second of two identical nodes keeps its mirror while the first is away": (
        [_found(2, PAD)], {"input1": _id(PAD), "input2": _id(PAD, 1)}, [(2, _id(PAD, 1))],
    ),
    "a returning node gets the free mirror": (
        [_found(2, PAD), _found(3, PAD)],
        {"input1": _id(PAD), "input2": _id(PAD, 1)},
        [(2, _id(PAD, 1)), (3, _id(PAD))],
    ),
    "a node after one of the same name that cannot be read yet waits": (
        [_found(1, None), _found(2, PAD), _found(3, TOUCH)], {}, [(3, _id(TOUCH))],
    ),
    "a node after one of another name that cannot be read yet does not wait": (
        [_found(1, None, "Pad Touchpad"), _found(2, PAD)], {}, [(2, _id(PAD))],
    ),
    "a node that changed gets another mirror": ([_found(1, NEWER)], {}, [(1, _id(NEWER))]),
}  # fmt: skip


@pytest.mark.parametrize(("found", "attached", "expected"), RULES.values(), ids=RULES)
def test_input_nodes_are_assigned_to_mirrors(
    found: list[tuple[InputNode, Snapshot | None]],
    attached: dict[str, MirrorId],
    expected: list[tuple[int, MirrorId]],
) -> None:
    assert [
        (node.order, mirror_id) for mirror_id, node, _ in assign(A, found, attached)
    ] == expected


def test_identical_nodes_get_different_ids() -> None:
    assert mirror_ids(A, ["f", "g", "f"]) == [
        MirrorId(A, "f"),
        MirrorId(A, "g"),
        MirrorId(A, "f", 1),
    ]


@pytest.mark.parametrize(
    ("listed", "found", "is_same"),
    [
        ("Keyb", "Keyboard K380", True),
        ("Keyboard K380", "Keyb", True),
        ("Keyb Mouse", "Keyboard K380 Mouse", True),
        ("bluez-hog-device", "Keyboard K380", True),
        ("Keyboard K380 Mouse", "bluez-hog-device Mouse", True),
        ("bluez-hog-device Mouse", "Keyboard K380", False),
        ("Pro Controller", "Xbox Controller", False),
        ("", "Pad", False),
    ],
)
def test_a_node_stays_the_same_when_bluetoothd_learns_its_whole_name(listed, found, is_same):
    peripheral = DesiredPeripheral(A, nodes=(DesiredNode(replace(PAD, name=listed)),))
    snapshot = with_listed_name(replace(PAD, name=found), peripheral, {found})
    assert snapshot.name == (listed if is_same else found)


@pytest.mark.parametrize(
    ("found", "present"), [(TOUCH, {"Pad", TOUCH.name}), (replace(TOUCH, version=4), {TOUCH.name})]
)
def test_an_additional_node_and_one_with_other_ids_keep_their_longer_names(found, present):
    peripheral = DesiredPeripheral(A, nodes=(DesiredNode(PAD),))
    assert with_listed_name(found, peripheral, present) == found


WHOLE = replace(PAD, types={0: (), 1: (304,), 0x14: (), 0x15: (0x50,)})  # with EV_REP and EV_FF
PART = replace(PAD, types={1: (304,)})


@pytest.mark.parametrize(
    ("listed", "types", "expected"),
    [
        pytest.param(PART, None, PART, id="in use"),
        pytest.param(PART, frozenset(), WHOLE, id="not in use"),
        pytest.param(replace(PART, version=4), None, WHOLE, id="other firmware"),
        pytest.param(PAD, None, WHOLE, id="a whole snapshot without motors"),
    ],
)
def test_a_converted_snapshot_stands_for_the_node_while_a_program_uses_it(listed, types, expected):
    assert (
        as_listed_part(WHOLE, DesiredPeripheral(A, nodes=(DesiredNode(listed, types),))) == expected
    )
