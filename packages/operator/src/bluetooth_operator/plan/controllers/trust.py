"""Tells whether a user has blocked a device, shared it with the node, or reserved it."""

from __future__ import annotations

from bluezclient import Address

from ...kinds.restrictions import Restrictions
from ...world import World


def restrictions_of(world: World, address: Address) -> Restrictions:
    """Return whether a device is blocked or shared with the node, and for whom it is reserved.

    The Peripheral decides. If it is missing or its spec is invalid, the device's Secret decides,
    because a Secret outlasts the CRDs, and a restore can create it before the Peripheral.
    """
    peripheral = world.objects.peripherals.get(address)
    if peripheral is not None and not peripheral.problem:
        spec = peripheral.spec
        return Restrictions(not spec.trusted, spec.shared_with_node, spec.reserved_for)
    stored = world.objects.bonds.get(address)
    return stored.restrictions if stored else Restrictions()


def is_untrusted(world: World, address: Address) -> bool:
    """Return whether a user has blocked a device by setting its `spec.trusted` to false."""
    return restrictions_of(world, address).is_blocked
