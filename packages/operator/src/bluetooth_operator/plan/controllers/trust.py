"""Tells whether a user has blocked a device. `blocking` decides what follows from that."""

from __future__ import annotations

from bluezclient import Address

from ...world import World


def is_untrusted(world: World, address: Address) -> bool:
    """Whether a user has set `spec.trusted` of a device to false.

    A restore can create the Secret before the Peripheral.
    """
    peripheral = world.objects.peripherals.get(address)
    stored = world.objects.bonds.get(address)
    if peripheral is None:
        return stored is not None and stored.is_blocked
    return not peripheral.spec.trusted
