"""Derives the player number of a gamepad, and the numbers that it can take, from the relay's state.

A gamepad's *seat* is the gamepad whose mirror it feeds. A claim gives each mirror a number.
"""

from __future__ import annotations

from bluezclient import Address

from ...kinds.metadata import parse_address
from ...world import World


def player_of(world: World, address: Address) -> int | None:
    """Return the player number of the mirror that a controller feeds, if its claim has numbers."""
    return number_of(world, parse_address(world.relay_state(address).seat) or address)


def seats_by_player(world: World, address: Address) -> dict[int, Address]:
    """Return the seats that a controller can take, including its present seat, by player number.

    The result is empty if the controller has no number, or if the relay is unavailable.
    """
    state = world.relay_state(address)
    if world.relay is None:
        return {}
    seats = filter(None, map(parse_address, state.possible_seats or (address.colons,)))
    return {number: seat for seat in seats if (number := number_of(world, seat))}


def number_of(world: World, seat: Address) -> int | None:
    """Return the player number of a seat, if its claim has numbers."""
    vacant = (player for player in world.vacant if player.address == seat)
    numbers = (claimed.player for claimed in (*world.claims_on(seat), *vacant))
    return next(filter(None, numbers), None)
