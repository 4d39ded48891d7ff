"""Tells whether a user has blocked a device by setting its `spec.trusted` to false."""

from __future__ import annotations

from bluezclient import Address

from ...world import World


def is_untrusted(world: World, address: Address) -> bool:
    """Return whether a user has blocked a device by setting its `spec.trusted` to false.

    If the device has no Peripheral, the block that is recorded in its Secret counts, because a
    restore from a backup can create the Secret before the Peripheral.
    """
    peripheral = world.objects.peripherals.get(address)
    stored = world.objects.bonds.get(address)
    if peripheral is None:
        return stored is not None and stored.is_blocked
    return not peripheral.spec.trusted
