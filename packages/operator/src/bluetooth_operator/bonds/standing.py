"""Decides whether a bond of bluetoothd is newer or older than its Secret.

A device has one valid key, that of its last pairing. A new pairing has a ticket, and the Secret has
the number of the ticket with which its key was made. The higher number wins, whichever node writes
first. A bond without a ticket is compared with the last one that bluetoothd and the Secret shared.
"""

from __future__ import annotations

from collections.abc import Mapping
from enum import Enum, auto

from bluezclient import Address
from bluezclient.storage import same_digests

from ..kinds.ledger import BondKey, Digests, Ticket, digests
from ..kinds.metadata import parse_address
from ..kinds.pairing_request import PairingRequest
from ..world import World, derived


class Standing(Enum):
    """How a bond of bluetoothd relates to the Secret of its device."""

    STORED = auto()  # the Secret has the same pairing
    NEWER = auto()  # it has to be saved
    OUTDATED = auto()  # the device was unpaired, or paired again since
    FOREIGN = auto()  # the operator has neither made nor restored it


@derived
def local_keys(world: World) -> Mapping[BondKey, Digests]:
    """The pairing of each device that bluetoothd shows as bonded; empty without a key on disk."""
    bonded = (
        (device.adapter_address, device.address)
        for device in world.bluez.devices.values()
        if device.bonded and device.adapter_address is not None
    )
    files = {**world.bond_files, **world.changing_files}
    return {key: digests(files.get(key, {})) for key in bonded}


@derived
def standings(world: World) -> Mapping[BondKey, Standing]:
    """The standing of each bond on the radios that this operator serves."""
    return {key: _standing(world, key) for key in local_keys(world) if key[0] in world.radios()}


def _standing(world: World, key: BondKey) -> Standing:
    adapter, device = key
    stored, shared = world.objects.bonds.get(device), world.ledger.stored.get(key)
    ticket = ticket_of(world, key)
    if ticket is not None and _is_valid(world, key, ticket):
        return Standing.NEWER
    if stored is not None and stored.adapter == adapter:
        if same_digests(local_keys(world)[key], digests(stored.files)):
            return Standing.STORED
        # A device can get new keys without a request, from an administrator with bluetoothctl.
        # And a Secret can go back to older ones, with a backup.
        has_nothing_new = shared is not None and (
            same_digests(shared.keys, digests(stored.files)) or shared.number > stored.pairing
        )
        return Standing.NEWER if has_nothing_new and ticket is None else Standing.OUTDATED
    peripheral = world.objects.peripherals.get(device)
    if stored is None and peripheral is not None and peripheral.adapter in (None, adapter):
        return Standing.NEWER  # only a deleted Peripheral unpairs, and not a deleted Secret
    return Standing.FOREIGN if shared is None and ticket is None else Standing.OUTDATED


def _is_valid(world: World, key: BondKey, ticket: Ticket) -> bool:
    """Whether no later pairing and no decision of a user has overtaken the ticket."""
    adapter, device = key
    stored = world.objects.bonds.get(device)
    if stored is not None:
        # The device advertised a private address, so only the pairing has shown whose it is.
        is_taken = stored.adapter != adapter and stored.namespace not in ("", ticket.namespace)
        return ticket.number > stored.pairing and not is_taken
    if device in world.objects.peripherals or device in world.objects.unread:
        return True
    return not ticket.had_secret and ticket.request in open_requests(world)


def ticket_of(world: World, key: BondKey) -> Ticket | None:
    """The ticket with which the present bond was made; None if it is older than all tickets."""
    adapter, device = key
    keys, requests = local_keys(world).get(key), open_requests(world)
    tickets = (
        ticket
        for (radio, approved), ticket in world.ledger.tickets.items()
        if radio == adapter
        and device in (approved, _identity(world, requests.get(ticket.request)))
        and keys is not None
        and not (device in ticket.before and same_digests(ticket.before[device], keys))
    )
    return max(tickets, key=lambda ticket: ticket.number, default=None)


@derived
def open_requests(world: World) -> Mapping[str, PairingRequest]:
    """The requests with the phase Open, by UID."""
    return {r.metadata.uid: r for r in world.objects.requests if r.status.phase == "Open"}


def candidate(world: World, request: PairingRequest) -> Address | None:
    """The address under which the device of a request is bonded, if it is."""
    return _identity(world, request) or request.device


def _identity(world: World, request: PairingRequest | None) -> Address | None:
    """The address that the pairing has shown, which differs from an advertised private one.

    `status.peripheral` has it too, because the window is lost when the operator restarts.
    """
    if request is None:
        return None
    window = world.window_of(request)
    return window.bonding or window.paired or parse_address(request.status.peripheral)
