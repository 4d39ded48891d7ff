"""Protects the identity key of each radio with the rules that `bond_states` applies to bonds.

With `spec.privacy`, LE devices recognise the radio only by this key, so losing it means pairing
them all again. The key is handled as a bond of the radio with the device address zero, and the
Adapter takes the place of the Peripheral. For example, if a restored datastore snapshot lacks the
key's Secret, the node saves the key again. If the snapshot contains another key, the node saves its
own key in a separate Secret (it "holds" the key) until a user decides.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from bluezclient import Address

from ...kinds.bond_secret import IDENTITY_FILE, StoredBond
from ...kinds.ledger import Digests, StoredPairing, digests, receipt
from ...world import World, derived
from ..actions import HoldBond, ObservedVersions, SaveBond
from ..radio_ownership import local_radios
from .bond_states import BondState, KeyFacts, held_receipts, judge

# In these states the node may overwrite its own key with the key in the Secret.
_REPLACEABLE = (BondState.SUPERSEDED, BondState.REVOKED, BondState.HELD)


def _digests(world: World, radio: Address) -> Digests:
    return digests({IDENTITY_FILE: world.identities[radio]})


@derived
def identity_states(world: World) -> Mapping[Address, BondState]:
    """Return, by radio, how the identity key on this node compares with the key in its Secret.

    The `BondState` decides whether the key is kept, saved or replaced. Only the identity keys that
    the operator has written on this node are included.
    """
    return {radio: _state(world, radio) for radio in world.identities}


def _state(world: World, radio: Address) -> BondState:
    objects = world.objects
    copies = KeyFacts(
        keys=_digests(world, radio),
        stored=objects.identities.get(radio),
        is_known=True,
        is_unread=radio not in objects.read_identities,
        has_owner=radio in objects.adapters or radio in local_radios(world),
    )
    return judge(world, (radio, Address.ZERO), copies)


def to_replace(world: World) -> frozenset[Address]:
    """Return the radios whose identity key on this node may be replaced by the key in their Secret.

    A radio is left out if its Secret is missing or cannot be read.
    """
    secrets = world.objects.identities
    return frozenset(
        radio
        for radio, state in identity_states(world).items()
        if state in _REPLACEABLE and radio in secrets and not secrets[radio].problem
    )


def identity_steps(world: World) -> Iterator[SaveBond | HoldBond]:
    """Yield the actions that save this node's identity keys in Secrets.

    A key that is newer than the radio's Secret is saved in that Secret, unless the Secret cannot be
    read. A key that may or may not be valid is held: it gets a separate Secret until a user
    decides.
    """
    for radio, state in identity_states(world).items():
        files = {IDENTITY_FILE: world.identities[radio]}
        stored = world.objects.identities.get(radio)
        observed_versions = ObservedVersions.of(world, Address.ZERO)
        if state is BondState.NEWER and not (stored and stored.problem):
            number = world.ledger.identities.get(radio, StoredPairing({})).number
            bond = StoredBond(radio, Address.ZERO, files, key=world.bond_key, pairing=number)
            yield SaveBond(
                bond, stored.version if stored else None, observed_versions=observed_versions
            )
        elif state is BondState.DOUBTFUL:
            name = receipt((radio, Address.ZERO), _digests(world, radio), is_held=True)
            yield HoldBond(StoredBond(radio, Address.ZERO, files, held=name), observed_versions)


def ledger_entries(world: World) -> dict[Address, StoredPairing]:
    """Return what the ledger, this node's record of its keys, should store about identity keys.

    There is an entry for each radio whose identity key the operator has written on this node. It
    contains the digest of that key, and the pairing number that the Secret had when it last
    contained that key.
    """
    entries = {}
    for radio, state in identity_states(world).items():
        number = world.ledger.identities.get(radio, StoredPairing({})).number
        if state is BondState.STORED:
            number = world.objects.identities[radio].pairing
        entries[radio] = StoredPairing(_digests(world, radio), number)
    return entries


def identity_receipts(world: World) -> frozenset[str]:
    """Return the receipts (hashes) of the identity keys that this node has seen in a Secret.

    The node lists them in its Lease, as proof that the datastore once contained these keys.
    """
    seen = set()
    for radio, state in identity_states(world).items():
        key = radio, Address.ZERO
        own = receipt(key, _digests(world, radio))
        held = receipt(key, _digests(world, radio), is_held=True)
        if state is BondState.STORED or own in world.receipts:
            seen.add(own)
        if held in held_receipts(world) | world.receipts:
            seen.add(held)
    return frozenset(seen)
