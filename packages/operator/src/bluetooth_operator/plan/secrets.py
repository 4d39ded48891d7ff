"""Which bond Secrets to write: the complete bonds on disk, with snapshots of the input nodes."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace

from bluezclient import Address
from bluezclient.storage import Bond, richer_bond, same_digests

from ..bonds.ownership import Controller, controllers
from ..bonds.standing import Standing, standings, ticket_of
from ..kinds.bond_secret import StoredBond, secret_name
from ..kinds.ledger import Pairing, Ticket, digests
from ..kinds.resources import PERIPHERALS
from ..world import World
from .actions import SaveBond, Witness, secret_target
from .devices import snapshots_of


def secrets(world: World) -> Iterator[SaveBond]:
    """Write each bond that is new or has changed.

    The files on disk are used only while bluetoothd reports the device as bonded. After a failed
    restore the files exist without a bond, and they must not replace a complete Secret.
    """
    for controller in controllers(world):
        peripheral = world.objects.peripherals.get(controller.address)
        bond, stored = _bond(world, controller), controller.stored
        if bond is None or controller.address in world.objects.unread:
            continue
        bond = replace(bond, snapshots=snapshots_of(world, controller), key=world.bond_key)
        if bond == stored or (peripheral is not None and peripheral.metadata.deleting):
            continue
        if stored is not None:
            yield SaveBond(bond, stored.version)
        elif peripheral is not None:
            # Unpairing deletes the Secret first, so only the Peripheral shows that it is wanted.
            yield SaveBond(bond, witness=Witness.of(PERIPHERALS, peripheral.metadata))


def _bond(world: World, controller: Controller) -> StoredBond | None:
    """The bond that the Secret should have; None if there is nothing to write.

    Within one pairing the Secret loses no file and no key. A newer pairing replaces everything.
    """
    adapter, address, stored = controller.adapter, controller.address, controller.stored
    if stored is not None and stored.problem:
        # It may be the only copy, which another key or a later release can read.
        return None
    key = adapter, address
    files, standing = world.bond_files.get(key), standings(world).get(key)
    here = stored if stored is not None and stored.adapter == adapter else None
    if files is None or standing not in (Standing.STORED, Standing.NEWER):
        return here
    if here is not None and files != here.files:
        files = richer_bond(Bond(adapter, address, files), Bond(adapter, address, here.files)).files
    ticket = ticket_of(world, key) if standing is Standing.NEWER else None
    if here is not None and ticket is None and same_digests(digests(files), digests(here.files)):
        return replace(here, files=files)
    owner, number = (stored.namespace, stored.pairing) if stored else ("", 0)
    number = max(number, world.ledger.stored.get(key, Pairing({})).number)
    bond = StoredBond(adapter, address, dict(files), namespace=owner, pairing=number)
    return _made_with(ticket, bond)


def _made_with(ticket: Ticket | None, bond: StoredBond) -> StoredBond:
    """The bond with its pairing, and with its request unless another namespace owns the device."""
    if ticket is None:
        return bond
    if bond.namespace in ("", ticket.namespace):
        bond = replace(bond, namespace=ticket.namespace, request=ticket.request)
    return replace(bond, pairing=ticket.number)


def saving_problem(world: World, adapter: Address, device: Address) -> str:
    """Why a new bond is not saved, without a full stop; empty if that may only take a moment."""
    key, stored = (adapter, device), world.objects.bonds.get(device)
    if standings(world).get(key) is not Standing.NEWER:
        return ""
    if stored is not None and stored.problem:
        return f"Secret {secret_name(device)} cannot be read: {stored.problem}"
    if key in world.changing_files and not digests(world.changing_files[key]):
        cause = f", because {world.storage_problem}" if world.storage_problem else ""
        return f"bluetoothd on node {world.node} has not written the keys{cause}"
    return world.failures.get(secret_target(device), "")
