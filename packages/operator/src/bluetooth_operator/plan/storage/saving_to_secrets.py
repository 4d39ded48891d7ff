"""Which bond Secrets to write: the complete bonds on disk, with snapshots of the input nodes."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace

from bluezclient import Address
from bluezclient.storage import Bond, richer_bond, same_digests

from ...kinds.bond_secret import StoredBond, secret_name
from ...kinds.ledger import BondKey, PairingRecord, StoredPairing, digests
from ...kinds.resources import PERIPHERALS
from ...world import World
from ..actions import ObservedVersions, Precondition, SaveBond, secret_target
from ..controllers.controller import Controller, controllers
from ..controllers.snapshots import snapshots_of
from ..keys.pairing_records import pairing_record_of
from ..keys.states import BondState, bond_states, has_receipt


def secrets(world: World) -> Iterator[SaveBond]:
    """Write each bond that is new or has changed.

    The files on disk are used only while bluetoothd reports the device as bonded. After a failed
    restore the files exist without a bond, and they must not replace a complete Secret.
    """
    for controller in controllers(world):
        peripheral = world.objects.peripherals.get(controller.address)
        bond = _bond(world, controller)
        stored = controller.stored
        if bond is None or controller.address in world.objects.unread:
            continue
        bond = replace(bond, snapshots=snapshots_of(world, controller), key=world.bond_key)
        if peripheral is not None and not peripheral.problem:
            bond = replace(bond, is_blocked=not peripheral.spec.trusted)
        if bond == stored or (peripheral is not None and peripheral.metadata.deleting):
            continue
        if stored is not None:
            # Without a ticket, only the receipts show that the key in the Secret is the older one.
            is_replaced = not (
                bond.request or same_digests(digests(bond.files), digests(stored.files))
            )
            observed_versions = (
                ObservedVersions.of(world, controller.address) if is_replaced else None
            )
            yield SaveBond(bond, stored.version, observed_versions=observed_versions)
        elif peripheral is not None:
            # Unpairing deletes the Secret first, so only the Peripheral shows that it is wanted.
            yield SaveBond(bond, precondition=Precondition.of(PERIPHERALS, peripheral.metadata))


def _bond(world: World, controller: Controller) -> StoredBond | None:
    """The bond that the Secret should have; None if there is nothing to write.

    Within one pairing the Secret loses no file and no key. A newer pairing replaces everything.
    """
    adapter = controller.adapter
    address = controller.address
    stored = controller.stored
    if stored is not None and stored.problem:
        # It may be the only copy, which another key or a later release can read.
        return None
    key = adapter, address
    files = world.bond_files.get(key)
    state = bond_states(world).get(key)
    if (
        state is BondState.NEWER
        and adapter not in world.radios()
        and not pairing_record_of(world, key)
    ):
        files = world.files_of(key)  # it was stored before, and a new pod would lose it
    here = stored if stored is not None and stored.adapter == adapter else None
    if files is None or state not in (BondState.STORED, BondState.NEWER):
        return here
    if here is not None and files != here.files:
        files = richer_bond(Bond(adapter, address, files), Bond(adapter, address, here.files)).files
    pairing_record = pairing_record_of(world, key) if state is BondState.NEWER else None
    if (
        here is not None
        and pairing_record is None
        and same_digests(digests(files), digests(here.files))
    ):
        return replace(here, files=files)
    owner = (stored or world.ledger.stored.get(key, StoredPairing({}))).namespace
    bond = StoredBond(adapter, address, dict(files), namespace=owner, pairing=_number(world, key))
    return _made_with(
        pairing_record, replace(bond, is_blocked=stored is not None and stored.is_blocked)
    )


def _number(world: World, key: BondKey) -> int:
    """That of a key without a ticket.

    One from a lost history could outrank a pairing after the restore. So the key then counts as
    made just after the one that it replaces.
    """
    stored = world.objects.bonds.get(key[1])
    own = world.ledger.stored.get(key, StoredPairing({})).number
    replaced = stored.pairing if stored else 0
    return replaced + 1 if own > replaced and not has_receipt(world, key) else max(own, replaced)


def _made_with(pairing_record: PairingRecord | None, bond: StoredBond) -> StoredBond:
    """The bond with its pairing, and with its request unless another namespace owns the device."""
    if pairing_record is None:
        return bond
    if bond.namespace in ("", pairing_record.namespace):
        bond = replace(bond, namespace=pairing_record.namespace, request=pairing_record.request)
    return replace(bond, pairing=pairing_record.number)


def saving_problem(world: World, adapter: Address, device: Address) -> str:
    """Why a new bond is not saved, without a full stop; empty if that may only take a moment."""
    key = (adapter, device)
    stored = world.objects.bonds.get(device)
    if bond_states(world).get(key) is not BondState.NEWER:
        return ""
    if stored is not None and stored.problem:
        return f"Secret {secret_name(device)} cannot be read: {stored.problem}"
    if key in world.changing_files and not digests(world.changing_files[key]):
        cause = f", because {world.storage_problem}" if world.storage_problem else ""
        return f"bluetoothd on node {world.node} has not written the keys{cause}"
    return world.failures.get(secret_target(device), "")
