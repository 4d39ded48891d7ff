"""Decides whether each key on this node is to be kept, saved, replaced or removed.

A device has one valid key, the key of its last pairing. One copy is in bluetoothd's storage
directory on the node, and one is in a Secret. When the two differ, the node must not destroy the
only copy of the valid key.

For example, a node has the key of a gamepad, but the gamepad's Secret and Peripheral are missing.
Perhaps a user has unpaired the gamepad, and the node must remove the key. Or the datastore was
restored from a snapshot that is older than the pairing, and the node has the last copy. The missing
objects look the same in both cases.

Each pairing has a number, and the higher number is the later pairing (see
`kinds.ledger.PairingRecord`). That is not enough, because a restored datastore issues the same
numbers again. So the node gives up a key only if it can prove that the present datastore knew about
that key. There are two proofs:

* The node's Lease lists the key's receipt, a hash that the node adds when it has seen the key in a
  Secret. A restore to an earlier time removes the receipt together with the Secret.
* For a key that was never saved, the PairingRequest that made the key still exists.

Without proof, the node holds the key: it saves the key in a separate Secret, and a user decides.
Besides a restore, that happens if the PairingRequest was deleted or the radio was moved just before
the key was saved, or if a device was unpaired while its node was cut off and lost its Lease.
`judge` contains the decision table, and `kinds.ledger` describes the node's own records.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from enum import Enum, auto

from bluezclient.storage import same_digests

from ...kinds.bond_secret import StoredBond
from ...kinds.ledger import BondKey, Digests, PairingRecord, digests, receipt
from ...world import World, derived
from ..radio_ownership import local_radios, owned_adapters, unread_radios
from .pairing_records import local_keys, open_requests, pairing_record_of


class BondState(Enum):
    """The result of comparing a key on this node with its Secret and its Peripheral or Adapter.

    The state decides whether the node keeps, saves, replaces or removes its copy of the key.
    """

    # The watches do not show yet whether the Secret and the Peripheral exist. The node changes
    # nothing until it has read them.
    UNREAD = auto()
    # The Secret contains the same key. The node removes its copy only if the radio has moved to
    # another node.
    STORED = auto()
    # The key on this node is the valid key, and the Secret is missing or contains an earlier key.
    # The node saves its key in the Secret.
    NEWER = auto()
    # The device was paired again later, and the Secret contains that later key. The node loads that
    # key if it is for the same radio, and otherwise removes its own key.
    SUPERSEDED = auto()
    # A user has unpaired the device, or has discarded the held copy of this key. The node removes
    # the key, or replaces it if the device has a Secret for the same radio.
    REVOKED = auto()
    # The node cannot prove whether the key is valid, and it may have the only copy. The node saves
    # the key in a separate Secret, after which the state is HELD.
    DOUBTFUL = auto()
    # A separate Secret contains this key until a user adopts or discards it. The node blocks the
    # device, or loads the key from the device's ordinary Secret if that is for the same radio.
    HELD = auto()
    # The operator has neither made nor restored this key; for example, another client of bluetoothd
    # has paired the device. The key is not saved, and the device is blocked unless the bond belongs
    # to the host (see `host_bonds`). A bond in doubt that has no key on disk also gets this state.
    FOREIGN = auto()


@derived
def bond_states(world: World) -> Mapping[BondKey, BondState]:
    """Return for each bond on this node whether its key is to be kept, saved, replaced or removed.

    The result maps the addresses of the radio and the device to a `BondState`. A bond is included
    only if this operator serves its radio, or if the ledger (the node's record of its keys) lists
    it. The bonds of a radio whose Kubernetes objects have not been listed yet are left out.
    """
    recorded = {key for key in world.ledger.bonds if key[0] not in unread_radios(world)}
    keys = (key for key in local_keys(world) if key in recorded or key[0] in local_radios(world))
    return {key: _state(world, key) for key in keys}


@dataclass(frozen=True, slots=True, kw_only=True)
class KeyFacts:
    """The facts from which `judge` decides whether to keep, save, replace or remove one key.

    They describe the key on this node and its origin, its Secret, and whether its Peripheral or
    Adapter exists.
    """

    # The digests of the key on this node.
    keys: Digests
    # The Secret of the device, or for an identity key the Secret of the radio; None if missing.
    stored: StoredBond | None
    # The record of the pairing that made the key on this node; None if the ledger contains none.
    pairing_record: PairingRecord | None = None
    # Whether the operator has made or restored the key on this node.
    is_known: bool
    # Whether the watches have yet to show if the Secret and the Peripheral or Adapter exist.
    is_unread: bool
    # Whether the device has a Peripheral that does not name another radio. For an identity key,
    # whether the Adapter exists or the radio is plugged in here.
    has_owner: bool


def _state(world: World, key: BondKey) -> BondState:
    """Return the `BondState` that decides whether a bond is kept, saved, replaced or removed.

    The state comes from `judge`, with three corrections. A key that would be saved is DOUBTFUL if
    this operator does not serve its radio. It is also DOUBTFUL if its Peripheral is being deleted,
    and that deletion may come from a restored datastore snapshot. A doubtful bond without a key on
    disk is FOREIGN.
    """
    adapter, device = key
    peripheral = world.objects.peripherals.get(device)
    pairing_record = pairing_record_of(world, key)
    copies = KeyFacts(
        keys=local_keys(world)[key],
        stored=world.objects.bonds.get(device),
        pairing_record=pairing_record,
        is_known=pairing_record is not None or key in world.ledger.stored,
        is_unread=device in world.objects.unread,
        has_owner=peripheral is not None and peripheral.adapter in (None, adapter),
    )
    state = judge(world, key, copies)
    if state is BondState.NEWER and adapter not in owned_adapters(world):
        # Only the operator that serves a radio may write the ordinary Secrets of its bonds.
        state = BondState.DOUBTFUL
    is_deleted = peripheral is not None and peripheral.metadata.deleting
    if state is BondState.NEWER and is_deleted and not _is_of_this_history(world, key, copies):
        # A restored datastore snapshot contains an unfinished unpairing, and the device was paired
        # again after that snapshot. The user did not mean to delete this later key.
        state = _state_in_doubt(world, key, copies.keys)
    if state is BondState.DOUBTFUL and not copies.keys:
        # The disk contains no key that could be held.
        return BondState.FOREIGN
    return state


def _state_in_doubt(world: World, key: BondKey, keys: Digests) -> BondState:
    """Return the state of a key that the node cannot prove to be valid or invalid.

    The key is DOUBTFUL at first, HELD while a separate Secret contains it, and REVOKED after a user
    has deleted that Secret. `judge` alone would return NEWER for a key with a valid pairing record,
    even if that key is already held.
    """
    held = receipt(key, keys, is_held=True)
    if held in held_receipts(world):
        return BondState.HELD
    return BondState.REVOKED if held in world.receipts else BondState.DOUBTFUL


def judge(world: World, key: BondKey, copies: KeyFacts) -> BondState:
    """Compare a key on this node with its Secret, and return the resulting `BondState`.

    The state decides whether the key is kept, saved, replaced or removed. The key is a device's key
    or a radio's identity key. The first row of the decision table that applies gives the state. If
    no row applies, the state is DOUBTFUL.
    """
    keys = copies.keys
    pairing_record = copies.pairing_record
    stored = copies.stored
    # The Secret, if it is for the same radio as the key on this node.
    here = stored if stored is not None and stored.adapter == key[0] else None
    rows = (
        # A request has just made the key, and nothing has invalidated the key since.
        (
            pairing_record is not None and _is_valid(world, key, keys, pairing_record),
            BondState.NEWER,
        ),
        (here is not None and same_digests(keys, digests(here.files)), BondState.STORED),
        (copies.is_known and copies.is_unread, BondState.UNREAD),
        (receipt(key, keys, is_held=True) in held_receipts(world), BondState.HELD),
        # The Lease shows that a held Secret contained the key, and a user has deleted that Secret.
        (receipt(key, keys, is_held=True) in world.receipts, BondState.REVOKED),
        # Deleting only the Secret does not unpair a device. The user has to delete the Peripheral.
        (stored is None and copies.has_owner, BondState.NEWER),
        (not copies.is_known and here is None, BondState.FOREIGN),
        (stored is None and _was_unpaired(world, key, pairing_record), BondState.REVOKED),
        (here is not None and pairing_record is None and _is_behind(world, here), BondState.NEWER),
        (
            stored is not None and _is_ahead(world, key, pairing_record, stored),
            BondState.SUPERSEDED,
        ),
    )
    return next((state for applies, state in rows if applies), BondState.DOUBTFUL)


def _is_of_this_history(world: World, key: BondKey, copies: KeyFacts) -> bool:
    """Return whether the cluster's datastore provably was not restored to before a key was made.

    If this node has recorded the pairing that made the key, the proof is that its PairingRequest
    still exists. For any other key, the proof is that the node's Lease lists the key's hash (its
    receipt).
    """
    if copies.pairing_record is not None:
        return _has_request(world, copies.pairing_record)
    return receipt(key, copies.keys) in world.receipts


def _is_valid(world: World, key: BondKey, keys: Digests, pairing_record: PairingRecord) -> bool:
    """Return whether the key that a recorded pairing has made is still to be saved in the Secret.

    That is not the case if the Secret already contains this or a later pairing, or if another
    namespace owns the device on another radio. If the device has neither a Secret nor a Peripheral,
    the key is saved only for a first pairing whose request is still open; otherwise a user may have
    unpaired the device. The result is also False if a restore of the datastore may have made the
    pairing numbers incomparable.
    """
    adapter, device = key
    stored = world.objects.bonds.get(device)
    if stored is not None:
        # Another namespace can own the device: if the device advertised a private address, its
        # owner became known only through the pairing.
        is_taken = stored.adapter != adapter and stored.namespace not in (
            "",
            pairing_record.namespace,
        )
        # The two numbers can be compared if the Secret's number has not risen since the record was
        # written, or if the request exists, so that no restore has gone back to before the request.
        is_comparable = stored.pairing <= pairing_record.over or _has_request(world, pairing_record)
        return pairing_record.number > stored.pairing and is_comparable and not is_taken
    if device in world.objects.peripherals or device in world.objects.unread:
        return True
    # Neither object exists. That is expected only for a first pairing whose request is still open.
    # A receipt shows that the key was saved and then unpaired. The request can outlast that,
    # because an unpairing does not wait for a radio that is blocked or unplugged.
    was_saved = pairing_record.had_secret or receipt(key, keys) in world.receipts
    return not was_saved and pairing_record.request in open_requests(world)


def _was_unpaired(world: World, key: BondKey, pairing_record: PairingRecord | None) -> bool:
    """Return whether a bond's Secret is missing because it was deleted, and not lost in a restore.

    That requires proof that the cluster's present datastore once contained the Secret. Either the
    node's Lease lists the hash (the receipt) of the saved key, or the PairingRequest of a pairing
    that began while the Secret existed is still there.
    """
    if pairing_record is None:
        return has_receipt(world, key)
    return pairing_record.had_secret and (
        has_receipt(world, key) or _has_request(world, pairing_record)
    )


def _is_behind(world: World, stored: StoredBond) -> bool:
    """Return whether the Secret of a bond provably contains an earlier key than this node's disk.

    The caller has already found that the two keys differ, and that no recorded pairing has made the
    key on disk.
    """
    key = (stored.adapter, stored.device)
    keys = digests(stored.files)
    shared = world.ledger.pairing_of(key)
    if shared is None:
        return False
    if same_digests(shared.keys, keys):
        # Only the key on disk has changed: an administrator has paired the device with
        # bluetoothctl.
        return True
    # The numbers can be compared in two cases. The Lease lists this node's key, so the Secret was
    # replaced from a backup. Or the Lease lists the Secret's key, so the datastore was restored to
    # a time when this node had that key.
    is_comparable = has_receipt(world, key) or receipt(key, keys) in world.receipts
    return shared.number > stored.pairing and is_comparable


def _is_ahead(
    world: World, key: BondKey, pairing_record: PairingRecord | None, stored: StoredBond
) -> bool:
    """Return whether the Secret provably contains the key of a later pairing than this node's key.

    A later pairing has a higher number, but a restored datastore issues the same numbers again. So
    the numbers count only if the PairingRequest that made this node's key still exists, or, for a
    key without a recorded pairing, if the node's Lease lists the key's hash.
    """
    if pairing_record is not None:
        return stored.pairing >= pairing_record.number and _has_request(world, pairing_record)
    shared = world.ledger.pairing_of(key)
    return shared is not None and has_receipt(world, key) and stored.pairing > shared.number


def has_receipt(world: World, key: BondKey) -> bool:
    """Return whether this node's Lease lists the hash (the receipt) of a bond's last saved key.

    That is the last key that both this node and the bond's Secret contained. If the Lease lists it,
    the cluster's datastore was not restored to a time before the key was saved.
    """
    shared = world.ledger.pairing_of(key)
    return shared is not None and receipt(key, shared.keys) in world.receipts


def _has_request(world: World, pairing_record: PairingRecord) -> bool:
    """Return whether the PairingRequest for which a recorded pairing was made still exists.

    The request may be in any phase.
    """
    return any(request.metadata.uid == pairing_record.request for request in world.objects.requests)


@derived
def held_receipts(world: World) -> frozenset[str]:
    """Return the hashes (receipts) of the keys that wait for a user to adopt or discard them.

    A node saves such a "held" key in a separate Secret if it cannot tell whether the key is valid.
    """
    return frozenset(bond.held for bond in world.objects.held)
