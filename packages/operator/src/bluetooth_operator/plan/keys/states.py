"""Which key wins: one state for each bond of this node. docs/how-it-works/keys.md explains them.

A device has one valid key, that of its last pairing. Numbers order the pairings: see `Ticket`. But
a restored datastore hands its numbers out again, and lacks Secrets that nobody has deleted. So a
key loses only in a history of the server that provably had it: one with its receipt, or, if it was
never stored, with its request.
"""

from __future__ import annotations

from collections.abc import Mapping
from enum import Enum, auto

from bluezclient.storage import same_digests

from ...kinds.bond_secret import StoredBond
from ...kinds.ledger import BondKey, Ticket, digests, receipt
from ...world import World, derived
from .tickets import local_keys, open_requests, ticket_of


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


def _state(world: World, key: BondKey) -> BondState:
    state = _by_objects(world, key)
    if state is BondState.NEWER and key[0] not in world.owned_adapters():
        state = BondState.DOUBTFUL  # only the operator of its radio writes a Secret
    if state is BondState.DOUBTFUL and not local_keys(world)[key]:
        return BondState.FOREIGN  # the disk has nothing that could be held
    return state


def _by_objects(world: World, key: BondKey) -> BondState:
    """The first row that applies."""
    adapter, device = key
    keys, ticket = local_keys(world)[key], ticket_of(world, key)
    stored, peripheral = world.objects.bonds.get(device), world.objects.peripherals.get(device)
    here = stored if stored is not None and stored.adapter == adapter else None
    is_known = ticket is not None or key in world.ledger.stored
    has_peripheral = peripheral is not None and peripheral.adapter in (None, adapter)
    rows = (
        (ticket is not None and _is_valid(world, key, ticket), BondState.NEWER),
        (here is not None and same_digests(keys, digests(here.files)), BondState.STORED),
        (is_known and device in world.objects.unread, BondState.UNREAD),
        (receipt(key, keys, is_held=True) in held_receipts(world), BondState.HELD),
        (receipt(key, keys, is_held=True) in world.receipts, BondState.REVOKED),
        # Only a deleted Peripheral unpairs, and not a deleted Secret.
        (stored is None and has_peripheral, BondState.NEWER),
        (not is_known and here is None, BondState.FOREIGN),
        (stored is None and _was_unpaired(world, key, ticket), BondState.REVOKED),
        (here is not None and ticket is None and _is_behind(world, here), BondState.NEWER),
        (stored is not None and _is_ahead(world, key, ticket, stored), BondState.SUPERSEDED),
    )
    return next((state for applies, state in rows if applies), BondState.DOUBTFUL)


def _is_valid(world: World, key: BondKey, ticket: Ticket) -> bool:
    """Whether no later pairing and no decision of a user has overtaken the ticket."""
    adapter, device = key
    stored = world.objects.bonds.get(device)
    if stored is not None:
        # The device advertised a private address, so only the pairing has shown whose it is.
        is_taken = stored.adapter != adapter and stored.namespace not in ("", ticket.namespace)
        is_comparable = stored.pairing <= ticket.over or _has_request(world, ticket)
        return ticket.number > stored.pairing and is_comparable and not is_taken
    if device in world.objects.peripherals or device in world.objects.unread:
        return True
    return not ticket.had_secret and ticket.request in open_requests(world)


def _was_unpaired(world: World, key: BondKey, ticket: Ticket | None) -> bool:
    """Whether the missing Secret was deleted, and not lost with a part of the server's history."""
    if ticket is None:
        return has_receipt(world, key)
    return ticket.had_secret and (has_receipt(world, key) or _has_request(world, ticket))


def _is_behind(world: World, stored: StoredBond) -> bool:
    """Whether the Secret of a bond has an earlier key than the disk."""
    key, keys = (stored.adapter, stored.device), digests(stored.files)
    shared = world.ledger.stored.get(key)
    if shared is None:
        return False
    if same_digests(shared.keys, keys):
        return True  # an administrator has paired the device with bluetoothctl
    # A backup has replaced the Secret, or the datastore is from the time when this node had it.
    is_comparable = has_receipt(world, key) or receipt(key, keys) in world.receipts
    return shared.number > stored.pairing and is_comparable


def _is_ahead(world: World, key: BondKey, ticket: Ticket | None, stored: StoredBond) -> bool:
    """Whether the Secret has the key of a later pairing."""
    if ticket is not None:
        return stored.pairing >= ticket.number and _has_request(world, ticket)
    return has_receipt(world, key) and stored.pairing > world.ledger.stored[key].number


def has_receipt(world: World, key: BondKey) -> bool:
    """Whether the server's history has the last pairing that this node has seen in the Secret."""
    shared = world.ledger.stored.get(key)
    return shared is not None and receipt(key, shared.keys) in world.receipts


def _has_request(world: World, ticket: Ticket) -> bool:
    return any(request.metadata.uid == ticket.request for request in world.objects.requests)


@derived
def held_receipts(world: World) -> frozenset[str]:
    """The receipts that the held Secrets stand for."""
    return frozenset(bond.held for bond in world.objects.held)
