"""Orders the controllers in the ResourceSlice, which decides which controller a claim gets.

The scheduler allocates the first device of a slice that matches the claim. The order changes only
when the attribute `connected` changes, when a pairing ends, when the kind of a device changes, or
when a user shares a device with the node.
"""

from __future__ import annotations

from functools import partial
from typing import NamedTuple

from ...kinds.conditions import seconds
from ...world import World
from ..controllers.controller import Controller, controllers, is_reachable, last_connected_at
from ..controllers.descriptions import is_gamepad
from ..controllers.trust import restrictions_of

_WEEK = 7 * 86400.0  # seconds


class _Rank(NamedTuple):
    """A sort key that puts connected controllers first, then the most recently connected."""

    is_shared: bool
    is_off: bool
    # The seconds from the end of the last connection to the epoch; 0 if there is no such end.
    age: float


class _Candidate(NamedTuple):
    controller: Controller
    rank: _Rank
    first_paired_at: float
    is_gamepad: bool


def connected_first(world: World) -> list[Controller]:
    """Return this node's controllers, the connected controllers first and sorted by address.

    The disconnected controllers follow, the most recently connected first. Controllers that are
    shared with the node come last.
    """
    return sorted(controllers(world), key=partial(_rank, world))


def preferred(world: World) -> list[Controller]:
    """Return this node's controllers in the order in which claims should get them.

    The connected controllers come first, sorted by the time of their first pairing, so that a
    friend's new gamepad does not take the place of the owner's. The disconnected controllers
    follow, the most recently connected first. Controllers that are shared with the node come last.

    Gamepads that were connected within a week of each other count as equally recent. So a visitor's
    gamepad stays behind the family's even if it was switched off last, and an old gamepad in a
    drawer still falls behind its successor.
    """
    remaining = [
        _Candidate(
            controller,
            _rank(world, controller),
            _first_paired_at(world, controller),
            is_gamepad(world, controller.address),
        )
        for controller in connected_first(world)
    ]
    result = []
    while remaining:
        equals = (candidate for candidate in remaining if _is_as_recent(candidate, remaining[0]))
        chosen = min(equals, key=lambda candidate: candidate.first_paired_at)
        result.append(chosen.controller)
        remaining = [candidate for candidate in remaining if candidate is not chosen]
    return result


def _is_as_recent(candidate: _Candidate, first: _Candidate) -> bool:
    """Return whether a controller may come before the first, because their ranks hardly differ."""
    # A new remote replaces the old one at once, because it could not join as a guest.
    tolerance = _WEEK if candidate.is_gamepad and first.is_gamepad else 0
    return candidate.rank <= first.rank._replace(age=first.rank.age + tolerance)


def _rank(world: World, controller: Controller) -> _Rank:
    is_shared = restrictions_of(world, controller.address).is_shared
    last = seconds(last_connected_at(world, controller)) or 0
    return _Rank(is_shared, not is_reachable(world, controller), -last)


def _first_paired_at(world: World, controller: Controller) -> float:
    """Return the time of a controller's first pairing in seconds since the epoch, or 0.

    The Secret records that time, so it outlasts a restore. For a Secret without that time, the
    creation of the Peripheral counts, because `status.pairedAt` changes with each pairing. The time
    of an imported bond is not known.
    """
    if controller.stored is not None and (recorded := seconds(controller.stored.first_paired_at)):
        return recorded
    peripheral = world.objects.peripherals.get(controller.address)
    if peripheral is None or not peripheral.status.paired_at:
        return 0
    return seconds(peripheral.metadata.created_at or peripheral.status.paired_at) or 0
