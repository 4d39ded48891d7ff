"""Plans the writes of the Secrets that store bonds, and explains why a bond cannot be saved.

A Secret gets the complete files of a bond from the disk, and the capabilities (snapshots) of the
device's evdev nodes.
"""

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
from ..controllers.trust import restrictions_of
from ..keys.bond_states import BondState, bond_states, has_receipt
from ..keys.pairing_records import pairing_record_of
from ..radio_ownership import local_radios


def secrets(world: World) -> Iterator[SaveBond]:
    """Yield the actions that create or update the missing or outdated Secrets of bonds.

    A device is skipped if its Secret is unreadable or has not been fetched yet, or if its
    Peripheral is being deleted. A missing Secret is created only if the Peripheral exists.

    The files on disk are normally used only while bluetoothd reports the device as bonded. After a
    failed restore the files exist without a bond, and they must not replace a complete Secret.
    """
    for controller in controllers(world):
        peripheral = world.objects.peripherals.get(controller.address)
        bond = _bond(world, controller)
        stored = controller.stored
        if bond is None or controller.address in world.objects.unread:
            continue
        bond = replace(bond, snapshots=snapshots_of(world, controller), key=world.bond_key)
        bond = replace(bond, restrictions=restrictions_of(world, controller.address))
        if bond == stored or (peripheral is not None and peripheral.metadata.deleting):
            continue
        if stored is not None:
            # Without a pairing record, only the receipts show that the Secret contains the older
            # key. So they are read again before that key is replaced.
            is_replaced = not (
                bond.request or same_digests(digests(bond.files), digests(stored.files))
            )
            observed_versions = (
                ObservedVersions.of(world, controller.address) if is_replaced else None
            )
            yield SaveBond(bond, stored.version, observed_versions=observed_versions)
        elif peripheral is not None:
            # An unpairing deletes the Secret first. So only the Peripheral shows that a missing
            # Secret should be created.
            yield SaveBond(bond, precondition=Precondition.of(PERIPHERALS, peripheral.metadata))


def _bond(world: World, controller: Controller) -> StoredBond | None:
    """Return the bond that a controller's Secret should contain, or None if it must not be written.

    As long as the key is from the same pairing, the Secret keeps every file and key that it already
    contains. A newer pairing replaces everything.
    """
    adapter = controller.adapter
    address = controller.address
    stored = controller.stored
    if stored is not None and stored.problem:
        # The unreadable Secret may be the only copy of the key. Another encryption key or a later
        # release may be able to read it.
        return None
    key = adapter, address
    files = world.bond_files.get(key)
    state = bond_states(world).get(key)
    if (
        state is BondState.NEWER
        and adapter not in local_radios(world)
        and not pairing_record_of(world, key)
    ):
        # bluetoothd does not show the radio. The bond was in a Secret before, and would be lost
        # with this pod, so its files are saved although bluetoothd has not loaded them.
        files = world.files_of(key)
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
    if stored is not None:
        bond = replace(bond, first_paired_at=stored.first_paired_at)
    elif pairing_record is not None and (peripheral := world.objects.peripherals.get(address)):
        bond = replace(bond, first_paired_at=peripheral.metadata.created_at)
    return _made_with(pairing_record, bond)


def _number(world: World, key: BondKey) -> int:
    """Return the pairing number to save with a key whose pairing this node has not recorded.

    The number orders the pairings of a device: a later pairing has a higher number. Normally the
    result is the higher of the numbers in the node's ledger file and in the Secret. But unless the
    node's Lease lists the hash of the last saved key, the ledger's number may be from before a
    restore of the datastore, and could outrank a pairing that was made after the restore. The key
    then counts as made just after the key that it replaces.
    """
    stored = world.objects.bonds.get(key[1])
    own = world.ledger.stored.get(key, StoredPairing({})).number
    replaced = stored.pairing if stored else 0
    return replaced + 1 if own > replaced and not has_receipt(world, key) else max(own, replaced)


def _made_with(pairing_record: PairingRecord | None, bond: StoredBond) -> StoredBond:
    """Return a copy of the bond that says which pairing and which PairingRequest have made it.

    The pairing number and the request's namespace and UID come from `pairing_record`, which the
    operator wrote before the pairing. If another namespace already owns the device, only the number
    is set. Without a record, the bond is returned unchanged.
    """
    if pairing_record is None:
        return bond
    if bond.namespace in ("", pairing_record.namespace):
        bond = replace(bond, namespace=pairing_record.namespace, request=pairing_record.request)
    return replace(bond, pairing=pairing_record.number)


def saving_problem(world: World, adapter: Address, device: Address) -> str:
    """Return why a new bond cannot be saved in its Secret, as a text without a full stop.

    The text is empty if there is nothing to save, or if saving may only need another moment.
    """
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
