"""Finds what a claim asks for in vain, which becomes a warning event when it is prepared."""

from __future__ import annotations

from collections.abc import Iterator

from draplugin import Claim
from draplugin.parameters import parameters_for

from ... import names
from ...claims.exchange import fixed_players
from ...claims.guests import named_requests, request_of, unknown_requests, why_no_guests
from ...claims.hidraw import hidden_twins
from ...claims.parameters import Parameters
from ...claims.players import parameters_of
from ...claims.unmet_parameters import unmet
from ...plan.controllers.descriptions import input_kind_of
from ...world import World
from .claim_records import controllers_of
from .claim_refusals import address_of


def without_effect(world: World, claim: Claim) -> Iterator[str]:
    """Yield a message for each parameter and annotation of a claim that has no effect."""
    for allocation in controllers_of(claim):
        address = address_of(allocation)
        asked = parameters_for(claim, allocation, Parameters)
        facts = world.mirrors(address), input_kind_of(world, address)
        yield from unmet(address, asked, *facts, admin_access=bool(allocation.admin_access))
        if request_of(allocation) in named_requests(claim, names.GUESTS_ANNOTATION) and (
            why := why_no_guests(claim, allocation, *facts)
        ):
            yield f"No guest can take the player of controller {address}, because {why}."
    yield from unknown_requests(claim)
    for request in dict.fromkeys(allocation.request for allocation in controllers_of(claim)):
        allocations = [other for other in controllers_of(claim) if other.request == request]
        facts_by_address = {
            address: (world.mirrors(address), input_kind_of(world, address))
            for address in map(address_of, allocations)
        }
        yield from fixed_players(parameters_of(claim, allocations[0]), facts_by_address)
    yield from hidden_twins(
        {
            address_of(allocation): (
                parameters_of(claim, allocation),
                world.mirrors(address_of(allocation)),
            )
            for allocation in controllers_of(claim)
        }
    )
