"""The assignment of input nodes to mirrors."""

from __future__ import annotations

from dataclasses import replace

import pytest
from uinputrelay import Snapshot
from uinputrelay.inputs._discovery import InputNode
from uinputrelay.inputs._matching import assign, mirror_ids
from uinputrelay.model import MirrorId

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
