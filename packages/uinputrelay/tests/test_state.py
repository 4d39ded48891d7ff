"""The events that change one state into another."""

from __future__ import annotations

import pytest
from hypothesis import given
from hypothesis import strategies as st
from inputid import codes
from uinputrelay._kernel.state import Event, State, at_rest, difference, select_types

SYN = (0, 0, 0)
SLOT, X, ID = 0x2F, 0x35, 0x39


def _key(code: int, value: int) -> Event:
    return (1, code, value)


def _abs(code: int, value: int) -> Event:
    return (3, code, value)


def _finger(tracking: int, x: int = 0) -> dict[int, int]:
    return {X: x, ID: tracking}


FREE = _finger(-1)
RULES: dict[str, tuple[State, State, list[list[Event]]]] = {
    "nothing differs": (State(frozenset({30})), State(frozenset({30})), []),
    "one key released, another pressed": (
        State(frozenset({30, 31})),
        State(frozenset({31, 32})),
        [[_key(30, 0), _key(32, 1), SYN]],
    ),
    "axes and a switch": (
        State(axes={0: 1, 1: 2}),
        State(axes={0: 1, 1: 5}, switches=frozenset({0})),
        [[_abs(1, 5), (5, 0, 1), SYN]],
    ),
    "an axis the mirror does not have": (State(axes={0: 1}), State(axes={0: 1, 9: 4}), []),
    "a finger placed in the second slot": (
        State(contacts=(FREE, FREE)),
        State(contacts=(FREE, _finger(7, 300)), slot=1),
        [[_abs(SLOT, 1), _abs(ID, 7), _abs(X, 300), SYN]],
    ),
    "only the current slot": (
        State(contacts=(FREE, FREE), slot=1),
        State(contacts=(FREE, FREE), slot=0),
        [[_abs(SLOT, 0), SYN]],
    ),
    "an unknown slot is selected even if nothing else differs": (
        State(contacts=(FREE, FREE), slot=-1),
        State(contacts=(FREE, FREE), slot=1),
        [[_abs(SLOT, 1), SYN]],
    ),
    "from an unknown slot to rest": (
        State(contacts=(_finger(7), FREE), slot=-1),
        State(contacts=(FREE, FREE), slot=-1),
        [[_abs(SLOT, 0), _abs(ID, -1), SYN]],
    ),
    "a finger lifted in the current slot": (
        State(contacts=(_finger(7, 300), FREE)),
        State(contacts=(_finger(-1, 300), FREE)),
        [[_abs(ID, -1), SYN]],
    ),
    "one finger replaced by another: two frames": (
        State(contacts=(_finger(7, 300), FREE)),
        State(contacts=(_finger(8, 400), FREE)),
        [[_abs(SLOT, 0), _abs(ID, -1), SYN], [_abs(ID, 8), _abs(X, 400), SYN]],
    ),
    "an outdated value in a free slot": (
        State(contacts=(_finger(-1, 300), FREE)),
        State(contacts=(_finger(-1, 0), FREE)),
        [[_abs(X, 0), SYN]],
    ),
}


@pytest.mark.parametrize(("current", "target", "frames"), RULES.values(), ids=RULES)
def test_difference_of(current: State, target: State, frames: list[list[Event]]) -> None:
    assert difference(current, target) == frames


def test_at_rest_only_switches_keep_their_state() -> None:
    pressed = State(
        frozenset({304}), frozenset({0}), {0: 255, 1: 7}, 1, (_finger(3, 10), _finger(-1, 20))
    )
    assert at_rest(pressed, {0: 128}) == State(
        frozenset(), frozenset({0}), {0: 128, 1: 7}, 1, (_finger(-1, 10), _finger(-1, 20))
    )


@pytest.mark.parametrize(
    ("types", "expected"),
    [
        (None, State(frozenset({1}), frozenset({2}), {0: 3})),
        (frozenset({codes.EV_KEY}), State(frozenset({1}), frozenset(), {0: 0})),
        (frozenset({codes.EV_ABS}), State(frozenset(), frozenset(), {0: 3})),
        (frozenset(), State(axes={0: 0})),
    ],
)
def test_only_the_selected_event_types_have_the_state_of_the_device(
    types: frozenset[int] | None, expected: State
) -> None:
    device = State(frozenset({1}), frozenset({2}), {0: 3})
    assert select_types(device, State(axes={0: 0}), types) == expected


CONTACTS = st.builds(_finger, st.integers(-1, 3), st.integers(0, 2))


@st.composite
def states(draw: st.DrawFn) -> State:
    """Any state of one device with two axes and three slots."""
    return State(
        draw(st.frozensets(st.integers(1, 4))),
        draw(st.frozensets(st.integers(0, 1))),
        {0: draw(st.integers(0, 3)), 1: draw(st.integers(0, 3))},
        draw(st.integers(0, 2)),
        (draw(CONTACTS), draw(CONTACTS), draw(CONTACTS)),
    )


class _Kernel:
    """Changes the state of a device for each event, as the kernel's input_event does."""

    def __init__(self, state: State) -> None:
        self.bits = {1: set(state.keys), 5: set(state.switches)}
        self.axes = dict(state.axes)
        self.slot = state.slot
        self.contacts = [dict(contact) for contact in state.contacts]

    def handle(self, event_type: int, code: int, value: int) -> None:
        if event_type in self.bits:
            (self.bits[event_type].add if value else self.bits[event_type].discard)(code)
        elif code == SLOT:
            self.slot = value
        elif code > SLOT:
            self.contacts[self.slot][code] = value
        elif event_type == codes.EV_ABS:
            self.axes[code] = value

    @property
    def state(self) -> State:
        bits = frozenset(self.bits[1]), frozenset(self.bits[5])
        return State(*bits, self.axes, self.slot, tuple(self.contacts))


@given(states(), states())
def test_the_difference_changes_the_current_state_into_the_target(
    current: State, target: State
) -> None:
    device = _Kernel(current)
    for frame in difference(current, target):
        assert frame[-1] == SYN
        assert len(frame) > 1
        for event in frame[:-1]:
            device.handle(*event)
    assert device.state == target
    assert difference(target, target) == []


@given(states(), states())
def test_a_finger_is_lifted_before_another_replaces_it(current: State, target: State) -> None:
    device = _Kernel(current)
    for frame in difference(current, target):
        before = [contact[ID] for contact in device.contacts]
        for event in frame[:-1]:
            device.handle(*event)
        after = [contact[ID] for contact in device.contacts]
        for old, new in zip(before, after, strict=True):
            assert old == new or -1 in (old, new)
