"""Which bond Secrets to write: the complete bonds on disk, with snapshots of the input nodes."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace

from bluezclient.storage import Bond, richer_bond, same_pairing

from ..bonds.ownership import Controller, controllers, paired_device
from ..kinds.bond_secret import StoredBond
from ..world import World
from .actions import SaveBond
from .devices import snapshots_of


def secrets(world: World) -> Iterator[SaveBond]:
    """Write each bond that is new or has changed.

    The files on disk are used only while bluetoothd reports the device as bonded. After a failed
    restore the files exist without a bond, and they must not replace a complete Secret.
    """
    for controller in controllers(world):
        peripheral = world.objects.peripherals.get(controller.address)
        if peripheral is None or not peripheral.metadata.deleting:
            yield from _save(world, controller)


def _save(world: World, controller: Controller) -> Iterator[SaveBond]:
    bond = _bond(world, controller)
    if bond is not None:
        snapshots = snapshots_of(world, controller)
        bond = replace(bond, snapshots=snapshots, key=world.bond_key)
        if bond != controller.stored:
            yield SaveBond(bond)


def _bond(world: World, controller: Controller) -> StoredBond | None:
    """The bond that the Secret should have; None if there is nothing to write.

    Within one pairing the Secret loses no file and no key. A new pairing replaces everything.
    """
    adapter, address, stored = controller.adapter, controller.address, controller.stored
    if stored is not None and stored.problem:
        # It may be the only copy, which another key or a later release can read.
        return None
    files = world.bond_files.get((adapter, address)) if controller.bonded else None
    if files is None:
        return None if stored is None or stored.adapter != adapter else stored
    owner = stored.namespace if stored else ""
    on_disk = StoredBond(adapter, address, dict(files), namespace=owner)
    if stored is None or stored.adapter != adapter:
        return _made_for(world, on_disk)
    old = Bond(adapter, address, stored.files)
    merged = richer_bond(Bond(adapter, address, files), old)
    is_new = not same_pairing(merged, old)
    return _made_for(world, replace(on_disk if is_new else stored, files=merged.files))


def _made_for(world: World, bond: StoredBond) -> StoredBond:
    """The bond with the open request that it was made for, if there is one."""
    for request in world.objects.requests:
        if paired_device(world, request) == bond.device:
            metadata = request.metadata
            return replace(bond, namespace=metadata.namespace, request=metadata.uid)
    return bond
