"""Derives what this node should record about its keys, and which leftover bond files to delete.

The ledger is a file on the node that records which keys were saved in Secrets and which pairings
are in progress. The receipts are hashes of saved keys in the node's Lease, by which the node tells
a deleted Secret from a Secret that a restore of the datastore has lost. `kinds.ledger` explains
both.
"""

from __future__ import annotations

from dataclasses import dataclass, replace

from ...kinds.ledger import BondKey, Ledger, digests, receipt
from ...world import World
from ..controllers.trust import restrictions_of
from ..keys.bond_states import BondState, bond_states, held_receipts
from ..keys.identity_keys import identity_receipts, ledger_entries
from ..keys.ownership import owned_bonds
from ..keys.pairing_records import loaded_keys, local_keys, open_requests, pairing_record_of
from ..radio_ownership import local_radios, owned_adapters, unread_radios


@dataclass(frozen=True, slots=True)
class DesiredStorage:
    """The desired state of bluetoothd's storage directory.

    It consists of the content of the ledger, the file in which this node records where its keys
    came from, and of the bonds whose leftover files are to be deleted.
    """

    # The ledger to write.
    ledger: Ledger
    # The bonds whose remaining files are to be deleted. These files contain no key.
    removed: frozenset[BondKey] = frozenset()


def desired_storage(world: World) -> DesiredStorage:
    """Return the desired content of the ledger, and the bonds with leftover files to delete.

    The ledger is the file in which this node records where its keys came from. It gets an entry for
    each bond whose key is also in its Secret, and for the radios' identity keys. The records of
    finished pairings are dropped, and so are the bonds that this node no longer needs.
    """
    ledger = world.ledger
    pairing_records = {
        key: pairing_record
        for key, pairing_record in ledger.pairing_records.items()
        if _is_running(world, key) or (_is_needed(world, key) and not _is_used_up(world, key))
    }
    removed = frozenset(
        key for key in ledger.bonds if key not in pairing_records and not _is_needed(world, key)
    )
    # A pairing begins by removing the old bond. If it has made no new bond, the entry of the old
    # bond is dropped, which makes the operator load that bond from its Secret again.
    failed = ledger.pairing_records.keys() - pairing_records.keys() - loaded_keys(world).keys()
    stored = {key: keys for key, keys in ledger.stored.items() if key not in removed | failed}
    secrets = (world.objects.bonds[key[1]] for key in _in_state(world, BondState.STORED))
    # The ledger records a restriction, such as a block, even before the Secret does.
    shared = (
        replace(bond, restrictions=bond.restrictions | restrictions_of(world, bond.device))
        for bond in secrets
    )
    stored_now = Ledger(stored).with_restored(shared).stored
    return DesiredStorage(Ledger(stored_now, pairing_records, ledger_entries(world)), removed)


def receipts(world: World) -> frozenset[str]:
    """Return the receipts (hashes of keys) that this node should list in its Lease.

    A receipt proves later that the cluster's datastore once contained the key. It is added when a
    Secret contains a key of this node, even if the key only waits there for a user's decision. A
    receipt that is already listed stays for as long as a decision about a key on this node can
    depend on it.
    """
    bonds = world.objects.bonds
    keys = local_keys(world)
    in_secrets = {
        (bond.adapter, bond.device): receipt((bond.adapter, bond.device), digests(bond.files))
        for bond in bonds.values()
    }
    of_held = {receipt(key, keys[key], is_held=True) for key in bond_states(world)}
    shared = {receipt(key, pairing.keys) for key, pairing in world.ledger.stored.items()}
    needed = of_held | shared | {in_secrets[key] for key in in_secrets.keys() & keys.keys()}
    proven = {in_secrets[key] for key in _in_state(world, BondState.STORED)}
    of_bonds = (world.receipts & needed) | proven | (held_receipts(world) & of_held)
    return of_bonds | identity_receipts(world)


def _in_state(world: World, wanted: BondState) -> list[BondKey]:
    return [key for key, state in bond_states(world).items() if state is wanted]


def _is_needed(world: World, key: BondKey) -> bool:
    """Return whether the ledger, this node's record of its keys, must keep a bond's entries.

    It must while the key is on this node, while the bond is loaded on or belongs to a radio that
    this operator serves, and while the Kubernetes objects that would show this have not been read.
    """
    adapter, device = key
    if local_keys(world).get(key) or adapter in unread_radios(world):
        return True
    is_owned = owned_bonds(world).get(device) == adapter or device in world.objects.unread
    return adapter in owned_adapters(world) and (is_owned or key in loaded_keys(world))


def _is_running(world: World, key: BondKey) -> bool:
    """Return whether the pairing that this node has recorded for a bond is still in progress.

    It is while its PairingRequest is open, and the device's Secret does not yet contain a bond from
    that request.
    """
    request = world.ledger.pairing_records[key].request
    stored = world.objects.bonds.get(key[1])
    return request in open_requests(world) and not (stored and stored.request == request)


def _is_used_up(world: World, key: BondKey) -> bool:
    """Return whether the record that this node wrote before pairing a device is obsolete.

    It is if the pairing has led to no bond, or if the bond is saved in its Secret. Only a radio
    that is switched on shows this, so the result is False for any other radio.
    """
    radio = local_radios(world).get(key[0])
    if radio is None or not radio.powered:
        return False
    return pairing_record_of(world, key) is None or bond_states(world).get(key) is BondState.STORED
