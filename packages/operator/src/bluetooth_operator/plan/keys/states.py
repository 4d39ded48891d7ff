"""Which key wins: one state for each bond of this node. docs/how-it-works/keys.md explains them.

A device has one valid key, that of its last pairing. Numbers order the pairings: see
`PairingRecord`. But
a restored datastore hands its numbers out again, and lacks Secrets that nobody has deleted. So a
key loses only in a history of the server that provably had it: one with its receipt, or, if it was
never stored, with its request.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from enum import Enum, auto

from bluezclient.storage import same_digests

from ...kinds.bond_secret import StoredBond
from ...kinds.ledger import BondKey, Digests, PairingRecord, digests, receipt
from ...world import World, derived
from .pairing_records import local_keys, open_requests, pairing_record_of


class BondState(Enum):
    """How a bond of this node relates to the objects of its device."""

    UNREAD = auto()  # they are being read afresh
    STORED = auto()  # the Secret has the same pairing
    NEWER = auto()  # it has to be saved
    SUPERSEDED = auto()  # the device was paired again since
    REVOKED = auto()  # a user has unpaired the device, or discarded the held key
    DOUBTFUL = auto()  # it may be the only copy of the valid key, and has to be held
    HELD = auto()  # a Secret holds it until a user decides
    FOREIGN = auto()  # the operator has neither made nor restored it


@derived
def bond_states(world: World) -> Mapping[BondKey, BondState]:
    """The state of each bond in the ledger, and of each one on a radio that is served here."""
    recorded = {key for key in world.ledger.bonds if key[0] not in world.unread_radios()}
    keys = (key for key in local_keys(world) if key in recorded or key[0] in world.radios())
    return {key: _state(world, key) for key in keys}


@dataclass(frozen=True, slots=True, kw_only=True)
class Copies:
    """What this node and the cluster have of one key."""

    # The digests of the key on this node, and the Secret of its device or radio.
    keys: Digests
    stored: StoredBond | None
    pairing_record: PairingRecord | None = None
    # The operator has made or restored the key on this node.
    is_known: bool
    # The watches do not show yet whether the Secret and its owner exist.
    is_unread: bool
    # The Peripheral of the device exists, or for an identity key the Adapter.
    has_owner: bool


def _state(world: World, key: BondKey) -> BondState:
    adapter, device = key
    peripheral = world.objects.peripherals.get(device)
    pairing_record = pairing_record_of(world, key)
    copies = Copies(
        keys=local_keys(world)[key],
        stored=world.objects.bonds.get(device),
        pairing_record=pairing_record,
        is_known=pairing_record is not None or key in world.ledger.stored,
        is_unread=device in world.objects.unread,
        has_owner=peripheral is not None and peripheral.adapter in (None, adapter),
    )
    state = judge(world, key, copies)
    if state is BondState.NEWER and adapter not in world.owned_adapters():
        state = BondState.DOUBTFUL  # only the operator of its radio writes a Secret
    is_deleted = peripheral is not None and peripheral.metadata.deleting
    if state is BondState.NEWER and is_deleted and not _is_of_this_history(world, key, copies):
        # A restored snapshot contains an unpairing, and the device was paired again after it.
        state = BondState.DOUBTFUL
    if state is BondState.DOUBTFUL and not copies.keys:
        return BondState.FOREIGN  # the disk has nothing that could be held
    return state


def judge(world: World, key: BondKey, copies: Copies) -> BondState:
    """Return the state of a bond's key or of an identity key: the first row that applies."""
    keys = copies.keys
    pairing_record = copies.pairing_record
    stored = copies.stored
    here = stored if stored is not None and stored.adapter == key[0] else None
    rows = (
        (pairing_record is not None and _is_valid(world, key, pairing_record), BondState.NEWER),
        (here is not None and same_digests(keys, digests(here.files)), BondState.STORED),
        (copies.is_known and copies.is_unread, BondState.UNREAD),
        (receipt(key, keys, is_held=True) in held_receipts(world), BondState.HELD),
        (receipt(key, keys, is_held=True) in world.receipts, BondState.REVOKED),
        # Only a deleted Peripheral unpairs, and not a deleted Secret.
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


def _is_of_this_history(world: World, key: BondKey, copies: Copies) -> bool:
    """Whether the server's present history contains this key, or the request that has made it."""
    if copies.pairing_record is not None:
        return _has_request(world, copies.pairing_record)
    return receipt(key, copies.keys) in world.receipts


def _is_valid(world: World, key: BondKey, pairing_record: PairingRecord) -> bool:
    """Whether no later pairing and no decision of a user has overtaken the ticket."""
    adapter, device = key
    stored = world.objects.bonds.get(device)
    if stored is not None:
        # The device advertised a private address, so only the pairing has shown whose it is.
        is_taken = stored.adapter != adapter and stored.namespace not in (
            "",
            pairing_record.namespace,
        )
        is_comparable = stored.pairing <= pairing_record.over or _has_request(world, pairing_record)
        return pairing_record.number > stored.pairing and is_comparable and not is_taken
    if device in world.objects.peripherals or device in world.objects.unread:
        return True
    return not pairing_record.had_secret and pairing_record.request in open_requests(world)


def _was_unpaired(world: World, key: BondKey, pairing_record: PairingRecord | None) -> bool:
    """Whether the missing Secret was deleted, and not lost with a part of the server's history."""
    if pairing_record is None:
        return has_receipt(world, key)
    return pairing_record.had_secret and (
        has_receipt(world, key) or _has_request(world, pairing_record)
    )


def _is_behind(world: World, stored: StoredBond) -> bool:
    """Whether the Secret of a bond has an earlier key than the disk."""
    key = (stored.adapter, stored.device)
    keys = digests(stored.files)
    shared = world.ledger.pairing_of(key)
    if shared is None:
        return False
    if same_digests(shared.keys, keys):
        return True  # an administrator has paired the device with bluetoothctl
    # A backup has replaced the Secret, or the datastore is from the time when this node had it.
    is_comparable = has_receipt(world, key) or receipt(key, keys) in world.receipts
    return shared.number > stored.pairing and is_comparable


def _is_ahead(
    world: World, key: BondKey, pairing_record: PairingRecord | None, stored: StoredBond
) -> bool:
    """Whether the Secret has the key of a later pairing."""
    if pairing_record is not None:
        return stored.pairing >= pairing_record.number and _has_request(world, pairing_record)
    shared = world.ledger.pairing_of(key)
    return shared is not None and has_receipt(world, key) and stored.pairing > shared.number


def has_receipt(world: World, key: BondKey) -> bool:
    """Whether the server's history has the last pairing that this node has seen in the Secret."""
    shared = world.ledger.pairing_of(key)
    return shared is not None and receipt(key, shared.keys) in world.receipts


def _has_request(world: World, pairing_record: PairingRecord) -> bool:
    return any(request.metadata.uid == pairing_record.request for request in world.objects.requests)


@derived
def held_receipts(world: World) -> frozenset[str]:
    """The receipts that the held Secrets stand for."""
    return frozenset(bond.held for bond in world.objects.held)
