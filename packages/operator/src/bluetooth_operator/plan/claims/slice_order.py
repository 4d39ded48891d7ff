"""Orders the controllers in the ResourceSlice, which decides which controller a claim gets.

The scheduler allocates the first device of a slice that matches the claim. The order changes only
when the attribute `connected` changes, when a pairing ends, or when a user shares a device with the
node.
"""

from __future__ import annotations

from functools import partial

from ...kinds.conditions import seconds
from ...world import World
from ..controllers.controller import Controller, controllers, is_reachable, last_connected_at
from ..controllers.trust import restrictions_of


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
    """

    def key(controller: Controller) -> tuple[tuple[bool, bool, float], float]:
        return _rank(world, controller), _first_paired_at(world, controller)

    return sorted(controllers(world), key=key)


def _rank(world: World, controller: Controller) -> tuple[bool, bool, float]:
    """Return a sort key that puts connected controllers first, then the most recently connected.

    Controllers with `spec.sharedWithNode` come after all others, whether they are connected or not.
    """
    is_shared = restrictions_of(world, controller.address).is_shared
    last = seconds(last_connected_at(world, controller)) or 0
    return is_shared, not is_reachable(world, controller), -last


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
