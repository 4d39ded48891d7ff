"""The state of an evdev node, and the events that change one state into another.

When a device connects or disconnects, when events are lost and when event types are added, the
relay compares the state of the mirror with the target state and sends the difference. Special
cases:

* Slots without a finger are synchronized too. The kernel drops an ABS_MT_* value that equals the
  last one of the slot, so an outdated value would reappear with the next finger.
* The current slot is part of the state, because the next ABS_MT_* events apply to it.
* A changed tracking id means that one finger was lifted and another one placed. This needs two
  frames (as in libevdev).
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field, replace

from inputid import codes

Event = tuple[int, int, int]
REPORT: Event = (codes.EV_SYN, codes.SYN_REPORT, 0)
LIFTED = -1
UNKNOWN_SLOT = -1


@dataclass(frozen=True)
class State:
    """Pressed keys, active switches, axis values, the current slot, and ABS_MT_* values per slot.

    If ``slot`` is UNKNOWN_SLOT, ``difference`` selects a slot before it sends a value. In a target
    state, UNKNOWN_SLOT stands for any slot. ``contacts`` is empty for a device without slots; a
    slot is free if its ABS_MT_TRACKING_ID is -1.
    """

    keys: frozenset[int] = frozenset()
    switches: frozenset[int] = frozenset()
    axes: Mapping[int, int] = field(default_factory=dict)
    slot: int = 0
    contacts: tuple[Mapping[int, int], ...] = ()


def at_rest(current: State, rests: Mapping[int, int]) -> State:
    """Return the state of a disconnected device: keys released, fingers lifted, axes at ``rests``.

    Switches keep their state: a lid does not open when its sensor disconnects.
    """
    return replace(
        current,
        keys=frozenset(),
        axes={code: rests.get(code, value) for code, value in current.axes.items()},
        contacts=tuple(_lifted(contact) for contact in current.contacts),
    )


def without_unreported_axes(device: State, mirror: State, rests: Mapping[int, int]) -> State:
    """Return the state of a device, with its axes at ``rests`` if it has not reported them yet.

    The kernel has 0 for each axis until the first report, which an Xbox gamepad sends only when it
    is touched. For its sticks, 0 is the top left corner. If the mirror has 0 everywhere too, then
    events have brought it there, as those of a gamepad whose only two axes are its direction pad.
    """
    if any(device.axes.values()) or not any(mirror.axes.values()):
        return device
    return replace(device, axes={code: rests.get(code, 0) for code in device.axes})


def select_types(target: State, idle: State, types: frozenset[int] | None) -> State:
    """Return a state that equals ``target`` for the event ``types``, and ``idle`` for the others.

    None stands for all event types.
    """
    if types is None:
        return target
    axes = target if codes.EV_ABS in types else idle
    return State(
        keys=target.keys if codes.EV_KEY in types else idle.keys,
        switches=target.switches if codes.EV_SW in types else idle.switches,
        axes=axes.axes,
        slot=axes.slot,
        contacts=axes.contacts,
    )


def difference(current: State, target: State) -> list[list[Event]]:
    """Return the frames that change ``current`` into ``target``, each ending with SYN_REPORT.

    They may contain codes that the device does not have; the kernel drops those.
    """
    frames = []
    replaced = _replaced(current, target)
    if replaced:
        first = [event for slot in replaced for event in _lift(slot)]
        frames.append([*first, REPORT])
        contacts = _with_lifted(current.contacts, replaced)
        current = replace(current, slot=replaced[-1], contacts=contacts)
    events = [
        *_contact_events(current, target),
        *_bit_events(codes.EV_KEY, current.keys, target.keys),
        *_axis_events(current.axes, target.axes),
        *_bit_events(codes.EV_SW, current.switches, target.switches),
    ]
    if events:
        frames.append([*events, REPORT])
    return frames


def _lifted(contact: Mapping[int, int]) -> Mapping[int, int]:
    if codes.ABS_MT_TRACKING_ID not in contact:
        return contact
    return {**contact, codes.ABS_MT_TRACKING_ID: LIFTED}


def _with_lifted(
    contacts: tuple[Mapping[int, int], ...], slots: list[int]
) -> tuple[Mapping[int, int], ...]:
    return tuple(
        _lifted(contact) if slot in slots else contact for slot, contact in enumerate(contacts)
    )


def _lift(slot: int) -> Iterable[Event]:
    yield (codes.EV_ABS, codes.ABS_MT_SLOT, slot)
    yield (codes.EV_ABS, codes.ABS_MT_TRACKING_ID, LIFTED)


def _replaced(current: State, target: State) -> list[int]:
    """List the slots in which one finger was replaced by another."""
    pairs = enumerate(zip(current.contacts, target.contacts, strict=False))
    ids = ((slot, *map(_tracking_id, pair)) for slot, pair in pairs)
    return [
        slot for slot, before, after in ids if LIFTED not in (before, after) and before != after
    ]


def _tracking_id(contact: Mapping[int, int]) -> int:
    return contact.get(codes.ABS_MT_TRACKING_ID, LIFTED)


def _contact_events(current: State, target: State) -> Iterable[Event]:
    selected = current.slot
    for slot, (before, after) in enumerate(zip(current.contacts, target.contacts, strict=False)):
        changed = {code: value for code, value in after.items() if before.get(code) != value}
        if changed and slot != selected:
            yield (codes.EV_ABS, codes.ABS_MT_SLOT, slot)
            selected = slot
        # The id goes first: readers ignore position values of a slot without a finger.
        if codes.ABS_MT_TRACKING_ID in changed:
            yield (codes.EV_ABS, codes.ABS_MT_TRACKING_ID, changed.pop(codes.ABS_MT_TRACKING_ID))
        yield from ((codes.EV_ABS, code, changed[code]) for code in sorted(changed))
    if target.contacts and target.slot not in (selected, UNKNOWN_SLOT):
        yield (codes.EV_ABS, codes.ABS_MT_SLOT, target.slot)


def _bit_events(
    event_type: int, current: frozenset[int], target: frozenset[int]
) -> Iterable[Event]:
    yield from ((event_type, code, 0) for code in sorted(current - target))
    yield from ((event_type, code, 1) for code in sorted(target - current))


def _axis_events(current: Mapping[int, int], target: Mapping[int, int]) -> Iterable[Event]:
    for code in sorted(current.keys() & target.keys()):
        if current[code] != target[code]:
            yield (codes.EV_ABS, code, target[code])
