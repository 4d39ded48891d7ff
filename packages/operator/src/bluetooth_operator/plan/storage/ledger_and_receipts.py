"""What this node records about its keys: the ledger on its disk, and the receipts in its Lease."""

from __future__ import annotations

from dataclasses import dataclass, replace

from ...kinds.ledger import BondKey, Ledger, digests, receipt
from ...world import World
from ..controllers.trust import is_untrusted
from ..keys.identity_keys import identity_receipts, ledger_entries
from ..keys.ownership import owned_bonds
from ..keys.pairing_records import loaded_keys, local_keys, open_requests, pairing_record_of
from ..keys.states import BondState, bond_states, held_receipts


@dataclass(frozen=True, slots=True)
class Storage:
    """The desired ledger, and the bonds of which only files without a key are left to remove."""

    ledger: Ledger
    removed: frozenset[BondKey] = frozenset()


def storage(world: World) -> Storage:
    """Record the bonds that are stored, and forget those that this node no longer needs."""
    ledger = world.ledger
    pairing_records = {
        key: pairing_record
        for key, pairing_record in ledger.pairing_records.items()
        if _is_running(world, key) or (_is_needed(world, key) and not _is_used_up(world, key))
    }
    removed = frozenset(
        k for k in ledger.bonds if k not in pairing_records and not _is_needed(world, k)
    )
    # A pairing begins by removing the old bond. If it has made no new one, that is loaded again.
    failed = ledger.pairing_records.keys() - pairing_records.keys() - loaded_keys(world).keys()
    stored = {key: keys for key, keys in ledger.stored.items() if key not in removed | failed}
    secrets = (world.objects.bonds[key[1]] for key in _in_state(world, BondState.STORED))
    # A block counts before it has reached the Secret.
    shared = (
        replace(bond, is_blocked=bond.is_blocked or is_untrusted(world, bond.device))
        for bond in secrets
    )
    stored_now = Ledger(stored).with_restored(shared).stored
    return Storage(Ledger(stored_now, pairing_records, ledger_entries(world)), removed)


def receipts(world: World) -> frozenset[str]:
    """Those of the keys that are in a Secret now, and the listed ones that still decide a state."""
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
    adapter, device = key
    if local_keys(world).get(key) or adapter in world.unread_radios():
        return True
    is_owned = owned_bonds(world).get(device) == adapter or device in world.objects.unread
    return adapter in world.owned_adapters() and (is_owned or key in loaded_keys(world))


def _is_running(world: World, key: BondKey) -> bool:
    """Whether the request of a ticket is open, and no Secret has a bond for it yet."""
    request = world.ledger.pairing_records[key].request
    stored = world.objects.bonds.get(key[1])
    return request in open_requests(world) and not (stored and stored.request == request)


def _is_used_up(world: World, key: BondKey) -> bool:
    """Whether a ticket has made no bond, or one that is stored. Only a running radio shows it."""
    radio = world.radios().get(key[0])
    if radio is None or not radio.powered:
        return False
    return pairing_record_of(world, key) is None or bond_states(world).get(key) is BondState.STORED
