"""Translate the events of a gamepad for the mirror of another model, control by control."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import NamedTuple

from inputid import codes

from .._kernel import ioctls
from .._kernel.state import Event, State
from .._mirrors.layouts import Layout, layout_of, model_of
from .._snapshot import Snapshot


class Control(NamedTuple):
    """A button or an axis: its event type, its code, and its lowest and highest value."""

    kind: int
    code: int
    low: int = 0
    high: int = 1


class Rule(NamedTuple):
    """Says that the control ``source`` of a gamepad moves the control ``target`` of a mirror."""

    source: Control
    target: Control

    def apply(self, value: int) -> Event:
        """Return the target's event for a value of the source. forward.c has the same formula."""
        source, target = self
        distance = min(max(value, source.low), source.high) - source.low
        span = source.high - source.low
        scaled = (distance * (target.high - target.low) + span // 2) // span
        return target.kind, target.code, target.low + scaled


class Translation:
    """Converts between a gamepad and a mirror. A control that one of them lacks is dropped."""

    def __init__(self, rules: Iterable[Rule], reverse_rules: Iterable[Rule]) -> None:
        self.rules = tuple(rules)
        self._forwards = _by_source(self.rules)
        self._backwards = _by_source(reverse_rules)

    def events(self, data: bytes) -> bytes:
        """Return the raw events for the mirror, given the raw events of the gamepad."""
        return ioctls.encode(_translated(ioctls.decode(data), self._forwards))

    def state_of_gamepad(self, mirror: State) -> State:
        """Return the state of the gamepad that corresponds to a state of the mirror."""
        # A released button counts too, because it can be the position of the gamepad's trigger.
        buttons = (code for kind, code in self._backwards if kind == codes.EV_KEY)
        keys = ((codes.EV_KEY, code, int(code in mirror.keys)) for code in buttons)
        axes = ((codes.EV_ABS, code, value) for code, value in mirror.axes.items())
        events = list(_translated((*keys, *axes), self._backwards))
        return State(
            keys=frozenset(code for kind, code, value in events if kind == codes.EV_KEY and value),
            axes={code: value for kind, code, value in events if kind == codes.EV_ABS},
        )


def translation(gamepad: Snapshot, mirror: Snapshot) -> Translation | None:
    """Return the translation from a gamepad to a mirror, or None if their events mean the same.

    Raises ValueError if the two cannot be exchanged.
    """
    if model_of(gamepad) == model_of(mirror):
        return None
    own = layout_of(gamepad)
    other = layout_of(mirror)
    if own is None or other is None:
        raise ValueError(f"{gamepad.name!r} cannot feed the mirror of {mirror.name!r}")
    rules = list(_rules(gamepad, own, mirror, other))
    if own == other and all(source[2:] == target[2:] for source, target in _axis_rules(rules)):
        return None
    return Translation(rules, _rules(mirror, other, gamepad, own))


def _axis_rules(rules: Iterable[Rule]) -> Iterator[Rule]:
    return (rule for rule in rules if rule.target.kind == codes.EV_ABS)


def _rules(gamepad: Snapshot, own: Layout, mirror: Snapshot, other: Layout) -> Iterator[Rule]:
    for sources, targets in zip(own.buttons, other.buttons, strict=True):
        yield from (Rule(_button(source), _button(targets[0])) for source in sources)
    for source, target in zip(own.axes, other.axes, strict=True):
        yield Rule(_axis(gamepad, source), _axis(mirror, target))
    # A trigger that is only a button pulls the mirror's trigger all the way.
    triggers = [_axis(gamepad, code) for code in own.triggers]
    triggers = triggers or [_button(code) for code in own.trigger_buttons]
    for trigger, target in zip(triggers, other.triggers, strict=False):
        yield Rule(trigger, _axis(mirror, target))
    # A trigger presses its button from half of its way on.
    for trigger, target in zip(triggers, other.trigger_buttons, strict=False):
        yield Rule(trigger, _button(target))


def _button(code: int) -> Control:
    return Control(codes.EV_KEY, code)


def _axis(snapshot: Snapshot, code: int) -> Control:
    axis = snapshot.absinfo[code]
    return Control(codes.EV_ABS, code, axis.minimum, axis.maximum)


_Table = dict[tuple[int, int], list[Rule]]


def _by_source(rules: Iterable[Rule]) -> _Table:
    table: _Table = {}
    for rule in rules:
        table.setdefault((rule.source.kind, rule.source.code), []).append(rule)
    return table


def _translated(events: Iterable[Event], table: _Table) -> Iterator[Event]:
    for kind, code, value in events:
        if kind == codes.EV_SYN:
            yield kind, code, value
        yield from (rule.apply(value) for rule in table.get((kind, code), ()))
