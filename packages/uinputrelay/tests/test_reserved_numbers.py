"""The minor numbers of new mirrors. A reserved number is only assigned to its own mirror."""

from __future__ import annotations

import pytest
from hypothesis import given
from hypothesis import strategies as st
from uinputrelay import ReservedNumber
from uinputrelay._mirrors.numbers import (
    MINORS,
    CreateMirror,
    CreatePlaceholder,
    CreateTemporary,
    DestroyPlaceholder,
    MirrorId,
    Step,
    plan,
    reserved_minors,
)

A, B = MirrorId("A", "f"), MirrorId("B", "f")
SECOND_A = MirrorId("A", "f", 1)


def _reserve(mirror_id: MirrorId, *minors: int) -> list[ReservedNumber]:
    return [ReservedNumber(13, minor, mirror_id.address, mirror_id.fingerprint) for minor in minors]


RULES: dict[str, tuple[set[int], set[int], list[ReservedNumber], list[MirrorId], list[Step]]] = {
    "nothing is reserved: mirrors get the lowest free numbers": (
        {64}, set(), [], [A, B], [CreateMirror(A, 65), CreateMirror(B, 66)],
    ),
    "both get their reserved numbers in any order": (
        set(), set(), _reserve(A, 65) + _reserve(B, 64), [A, B], [CreateMirror(B, 64), CreateMirror(A, 65)],
    ),
    "temporary devices occupy the numbers below a reserved one": (
        set(), set(), _reserve(A, 66), [A], [CreateTemporary(64), CreateTemporary(65), CreateMirror(A, 66)],
    ),
    "a mirror without a reserved number is created below": (
        set(), set(), _reserve(A, 65), [A, B], [CreateMirror(B, 64), CreateMirror(A, 65)],
    ),
    "a number reserved for another peripheral is not used": (
        set(), set(), _reserve(B, 64), [A], [CreatePlaceholder(64), CreateMirror(A, 65)],
    ),
    "the reserved number is in use: the mirror gets another one": (
        {64}, set(), _reserve(A, 64), [A], [CreateMirror(A, 65)],
    ),
    "a placeholder is replaced by the mirror for which the number is reserved": (
        set(), {64, 65}, _reserve(A, 65) + _reserve(B, 64), [A], [DestroyPlaceholder(65), CreateMirror(A, 65)],
    ),
    "a placeholder is destroyed when its number is no longer reserved": (set(), {64}, [], [], [DestroyPlaceholder(64)]),
    "a placeholder stays while its number is reserved": (set(), {64}, _reserve(A, 64), [], []),
    "a reserved number without a missing mirror gets a placeholder": (
        {64}, set(), _reserve(A, 66), [], [CreateTemporary(65), CreatePlaceholder(66)],
    ),
    "two reserved numbers for one mirror: the first that is free": (
        {64}, set(), _reserve(A, 64, 65), [A], [CreateMirror(A, 65)],
    ),
    "identical nodes keep their order": (
        set(), set(), _reserve(A, 65, 64), [A, SECOND_A], [CreateMirror(SECOND_A, 64), CreateMirror(A, 65)],
    ),
    "after the legacy minors": (set(range(64, 96)), set(), [], [A], [CreateMirror(A, 256)]),
    "a number of another major is ignored": (set(), set(), [ReservedNumber(81, 64, "B", "f")], [A], [CreateMirror(A, 64)]),
}  # fmt: skip


@pytest.mark.parametrize(
    ("used", "placeholders", "reserved", "missing", "steps"), RULES.values(), ids=RULES
)
def test_the_steps_of_a_plan(
    used: set[int],
    placeholders: set[int],
    reserved: list[ReservedNumber],
    missing: list[MirrorId],
    steps: list[Step],
) -> None:
    assert plan(frozenset(used), frozenset(placeholders), reserved, missing) == steps


def test_a_distant_reserved_number_is_not_occupied() -> None:
    assert plan(frozenset(), frozenset(), _reserve(A, 1000), []) == []
    assert plan(frozenset(), frozenset(), _reserve(A, 1000), [A]) == [CreateMirror(A, 64)]


MINOR = st.integers(64, 72)
IDS = st.sampled_from([A, B, MirrorId("A", "g"), MirrorId("C", "f")])


@given(
    st.frozensets(MINOR),
    st.frozensets(MINOR),
    st.lists(st.tuples(MINOR, IDS), max_size=6),
    st.lists(IDS, unique=True),
)
def test_any_plan_can_be_executed_and_respects_reserved_numbers(
    used: frozenset[int],
    placeholders: frozenset[int],
    numbers: list[tuple[int, MirrorId]],
    missing: list[MirrorId],
) -> None:
    placeholders -= used
    reserved = [
        ReservedNumber(13, minor, mirror_id.address, mirror_id.fingerprint)
        for minor, mirror_id in numbers
    ]
    occupied, created, kept = set(used | placeholders), {}, set(placeholders)
    for step in plan(used, placeholders, reserved, missing):
        if isinstance(step, DestroyPlaceholder):
            occupied.remove(step.minor)
            kept.remove(step.minor)
            continue
        assert step.minor == next(m for m in MINORS if m not in occupied)
        occupied.add(step.minor)
        if isinstance(step, CreateMirror):
            created[step.mirror_id] = step.minor
        elif isinstance(step, CreatePlaceholder):
            kept.add(step.minor)
    assert created.keys() == set(missing)
    for mirror_id, minor in created.items():
        others = {number.minor for number in reserved} - set(reserved_minors(mirror_id, reserved))
        assert minor not in others
    free = {number.minor for number in reserved} - used - set(created.values())
    assert free == kept
