"""Which keys this node has: those of its own radios, as their Secrets have them, and no others."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass

from bluezclient import Address
from bluezclient.storage import same_digests

from ..bonds.ownership import owned_bonds
from ..bonds.standing import Standing, local_keys, open_requests, standings, ticket_of
from ..kinds.bond_secret import StoredBond
from ..kinds.ledger import BondKey, Ledger, Pairing, digests
from ..world import World, derived
from .actions import LoadBonds, SetPowered, SetPrivacy, Unpair
from .players import players
from .privacy import awaits_privacy, desired, privacy_problem


@dataclass(frozen=True, slots=True)
class Storage:
    """The desired ledger, and the bonds whose files have to be removed."""

    ledger: Ledger
    removed: frozenset[BondKey] = frozenset()


def local_bonds(world: World) -> Iterator[LoadBonds | SetPrivacy | Unpair]:
    """Give bluetoothd the bonds that it lacks, and take the outdated ones from it."""
    if is_pairing(world):
        return  # a restart would end it, and its bond is not yet what it will be
    if to_load(world) and not (world.storage_problem or players(world)):
        yield LoadBonds(to_load(world))
    if awaits_privacy(world) and not (world.privacy.problem or players(world)):
        yield SetPrivacy(desired(world))
    for (adapter, device), standing in standings(world).items():
        # bluetoothd refuses that while the radio is off. Until then the device is blocked.
        is_removable = world.radios()[adapter].powered and device not in world.objects.unread
        is_ours = owned_bonds(world).get(device) == adapter
        if standing is Standing.OUTDATED and is_removable and not is_ours:
            yield Unpair(adapter, device)


@derived
def to_load(world: World) -> tuple[StoredBond, ...]:
    """The stored bonds of the present radios that bluetoothd has never had.

    One that it had and has lost is only reported: the restart would disconnect all other devices.
    """
    return tuple(
        bond
        for _, bond in sorted(world.objects.bonds.items())
        if bond.adapter in world.radios()
        and bond.files
        and not bond.refusal
        and _is_lacking(world, bond)
    )


def _is_lacking(world: World, bond: StoredBond) -> bool:
    key = bond.adapter, bond.device
    peripheral, shared = world.objects.peripherals.get(bond.device), world.ledger.stored.get(key)
    if peripheral is not None and peripheral.metadata.deleting:
        return False
    if standings(world).get(key) in (Standing.STORED, Standing.NEWER):
        return False
    return shared is None or not same_digests(shared.keys, digests(bond.files))


def awaits_bonds(world: World, adapter: Address) -> bool:
    """Whether bluetoothd has yet to load stored bonds of a radio, or the keys for privacy."""
    return awaits_privacy(world) or any(bond.adapter == adapter for bond in to_load(world))


def loading_problem(world: World) -> str:
    """Why bonds cannot be loaded; empty unless that is known."""
    failure = world.failures.get(LoadBonds(()).target, "")
    return world.storage_problem or failure or privacy_problem(world)


def is_starting(world: World, adapter: Address) -> bool:
    """Whether a radio is about to be usable. Its objects then keep their status for that moment."""
    radio = world.radios().get(adapter)
    if radio is None or radio.blocked or is_pairing(world):
        return False
    if awaits_bonds(world, adapter):
        return not (loading_problem(world) or players(world))
    return not radio.powered and SetPowered(adapter, True).target not in world.failures


def storage(world: World) -> Storage:
    """Record the bonds that are stored, and forget those that this node no longer needs."""
    ledger = world.ledger
    shared = {
        key: Pairing(local_keys(world)[key], world.objects.bonds[key[1]].pairing)
        for key, standing in standings(world).items()
        if standing is Standing.STORED
    }
    tickets = {
        key: ticket
        for key, ticket in ledger.tickets.items()
        if _is_running(world, key) or (_is_needed(world, key) and not _is_used_up(world, key))
    }
    removed = frozenset(
        key
        for key in (*ledger.stored, *ledger.tickets)
        if key not in tickets and not _is_needed(world, key)
    )
    # A pairing begins by removing the old bond. If it has made no new one, that is loaded again.
    failed = {key for key in ledger.tickets.keys() - tickets.keys() if key not in local_keys(world)}
    stored = {key: keys for key, keys in ledger.stored.items() if key not in removed | failed}
    return Storage(Ledger({**stored, **shared}, tickets), removed)


def _is_needed(world: World, key: BondKey) -> bool:
    adapter, device = key
    if adapter not in world.owned_adapters():
        return adapter in world.unread_radios()
    is_owned = owned_bonds(world).get(device) == adapter or device in world.objects.unread
    return is_owned or key in standings(world)


def _is_running(world: World, key: BondKey) -> bool:
    """Whether the request of a ticket is open, and no Secret has a bond for it yet."""
    request, stored = world.ledger.tickets[key].request, world.objects.bonds.get(key[1])
    return request in open_requests(world) and not (stored and stored.request == request)


def _is_used_up(world: World, key: BondKey) -> bool:
    """Whether a ticket has made no bond, or one that is stored. Only a running radio shows it."""
    radio = world.radios().get(key[0])
    if radio is None or not radio.powered:
        return False
    return ticket_of(world, key) is None or standings(world).get(key) is Standing.STORED


def is_pairing(world: World) -> bool:
    """Whether a pairing runs, which a restart of bluetoothd would end."""
    return any(window.approved for window in world.windows.values())
