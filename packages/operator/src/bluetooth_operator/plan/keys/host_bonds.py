"""The bonds of a computer's own bluetoothd, which an operator outside its pod leaves alone."""

from __future__ import annotations

from collections.abc import Mapping

from bluezclient import Device

from ...kinds.ledger import BondKey
from ...world import World, derived


@derived
def host_bonds(world: World) -> Mapping[BondKey, Device]:
    """Those that it has found at its first start, without a Secret, Peripheral or ledger entry."""
    named = world.objects.bonds.keys() | world.objects.peripherals.keys()
    return {
        (radio, address): device
        for radio, address in sorted(world.found_bonds - world.ledger.bonds)
        if address not in named and (device := world.bluez.device(address, radio)) and device.bonded
    }
