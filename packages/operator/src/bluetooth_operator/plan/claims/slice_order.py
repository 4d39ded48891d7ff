"""Which controller a claim should get: the scheduler takes the first one of a slice that matches.

The order changes only together with the attribute `connected`, at the end of a pairing, or when a
user shares a device with the node.
"""

from __future__ import annotations

from functools import partial

from ...kinds.conditions import seconds
from ...world import World
from ..controllers.controller import Controller, controllers, is_connected, last_connected_at


def connected_first(world: World) -> list[Controller]:
    """Return the connected controllers by address, then the others from the last used.

    Controllers that are shared with the node come last.
    """
    return sorted(controllers(world), key=partial(_rank, world))


def preferred(world: World) -> list[Controller]:
    """Return the controllers like `connected_first`, but the connected ones by their first pairing.

    A friend's new gamepad thus does not take the place of the owner's.
    """

    def key(controller: Controller) -> tuple[tuple[bool, bool, float], float]:
        return _rank(world, controller), _first_paired_at(world, controller)

    return sorted(controllers(world), key=key)


def _rank(world: World, controller: Controller) -> tuple[bool, bool, float]:
    peripheral = world.objects.peripherals.get(controller.address)
    is_shared = peripheral is not None and peripheral.spec.shared_with_node
    last = seconds(last_connected_at(world, controller)) or 0
    return is_shared, not is_connected(world, controller), -last


def _first_paired_at(world: World, controller: Controller) -> float:
    """Return the time of a controller's first pairing, or 0 if it was imported or restored.

    `status.pairedAt` changes with each pairing, but the Peripheral stays from the first one.
    """
    peripheral = world.objects.peripherals.get(controller.address)
    if peripheral is None or not peripheral.status.paired_at:
        return 0
    return seconds(peripheral.metadata.created_at or peripheral.status.paired_at) or 0
