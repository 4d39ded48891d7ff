"""Derives whether a claim has a device, and when the last such claim has ended."""

from __future__ import annotations

from bluezclient import Address

from ...kinds.conditions import seconds
from ...world import World, derived


def is_claimed(world: World, address: Address) -> bool:
    """Return whether a device is allocated to a claim, or is in a prepared claim."""
    is_being_prepared = any(address in begun.controllers for begun in world.preparing)
    return is_being_prepared or address.dashes in _claimed_devices(world)


@derived
def _claimed_devices(world: World) -> frozenset[str]:
    allocations = (found for claim in world.allocated or () for found in claim.allocations)
    allocated = {allocation.device for allocation in allocations}
    return frozenset(allocated | {claimed.address.dashes for claimed in world.prepared})


def released_at(world: World, address: Address) -> float | None:
    """Return when the last claim of a device ended, or None if it is claimed or that is unknown.

    The time is in seconds since the epoch. A restarted operator reads it from `status.releasedAt`.
    If the status still lists a claim, that claim has ended just before the restart.
    """
    peripheral = world.objects.peripherals.get(address)
    if is_claimed(world, address):
        return None
    if address in world.releases or peripheral is None:
        return world.releases.get(address)
    status = peripheral.status
    return world.now if status.claims or status.pods else seconds(status.released_at)
