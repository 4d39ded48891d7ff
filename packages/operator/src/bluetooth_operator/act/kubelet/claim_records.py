"""Decides the players, folders and guests of a claim, before its device files are known."""

from __future__ import annotations

from bluezclient import Address
from draplugin import Allocation, Claim
from uinputrelay import NodeState

from ... import names
from ...claims.by_request_folders import folder_of, numbered_folder_of
from ...claims.delivery import joysticks
from ...claims.exchange import takes_part
from ...claims.guests import guest_options, named_requests, request_of
from ...claims.parameters import JS0
from ...claims.players import js_number_of, parameters_of, place_of
from ...claims.prepared import PreparedController
from ...claims.vacant import with_vacant_players
from ...plan.controllers.descriptions import input_kind_of
from ...world import World
from .claim_refusals import address_of


def records_of(world: World, claim: Claim) -> list[PreparedController]:
    """Return a record without device files for each controller of a claim. Raises Refused."""
    records = [_record(world, claim, allocation) for allocation in controllers_of(claim)]
    gamepads = {
        record.address: joysticks_of(world, record.address)[0].snapshot
        for record in records
        if record.guest_options
    }
    return with_vacant_players(claim, records, gamepads)


def controllers_of(claim: Claim) -> list[Allocation]:
    """Return the allocations of a claim, except its media buses."""
    return [
        allocation
        for allocation in claim.allocations
        if not allocation.device.endswith(names.MEDIA_SUFFIX)
    ]


def gamepads_of(world: World, claim: Claim) -> set[str]:
    """Return the names of the claim's controllers for which the relay has a virtual joystick."""
    addresses = map(address_of, controllers_of(claim))
    return {address.dashes for address in addresses if joysticks_of(world, address)}


def joysticks_of(world: World, address: Address) -> list[NodeState]:
    """Return the virtual joysticks of a controller or of a vacant player."""
    models = {player.address: player.model for player in world.vacant}
    return joysticks(world.mirrors(address), input_kind_of(world, models.get(address) or address))


def _record(world: World, claim: Claim, allocation: Allocation) -> PreparedController:
    address = address_of(allocation)
    parameters = parameters_of(claim, allocation)
    facts = world.mirrors(address), input_kind_of(world, address)
    options = guest_options(claim, allocation, *facts)
    asks_to_reserve = request_of(allocation) in named_requests(claim, names.RESERVE_ANNOTATION)
    js_number = None
    if JS0 in parameters.discovery:
        js_number = js_number_of(claim, allocation, gamepads_of(world, claim))
    return PreparedController(
        claim.ref,
        address,
        parameters,
        nodes=(),
        folder=folder_of(claim, allocation),
        numbered_folder=numbered_folder_of(claim, allocation),
        place=place_of(claim, allocation) if parameters.puts_connected_first else None,
        group=allocation.request if options or takes_part(parameters, *facts) else "",
        js_number=js_number,
        guest_options=options,
        # A watcher must not keep the keyboard from the programs that it is there to watch.
        reserves=asks_to_reserve and not allocation.admin_access,
    )
