"""Finds the bonds that a computer's own bluetoothd had before the operator first started.

An operator that runs outside its pod leaves these bonds alone, such as the computer's keyboard.
"""

from __future__ import annotations

from collections.abc import Mapping

from bluezclient import Device

from ...kinds.ledger import BondKey
from ...world import World, derived


@derived
def host_bonds(world: World) -> Mapping[BondKey, Device]:
    """Return the bonded devices that belong to the host computer and not to the operator.

    Such a device was already bonded when the operator first started, and no Secret, Peripheral or
    ledger entry names it.
    """
    named = world.objects.bonds.keys() | world.objects.peripherals.keys()
    return {
        (radio, address): device
        for radio, address in sorted(world.found_bonds - world.ledger.bonds)
        if address not in named and (device := world.bluez.device(address, radio)) and device.bonded
    }
