"""Lists the players of each request of a claim whose mirrors another gamepad may feed."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import NamedTuple

from ...claims.prepared import PreparedController
from ...world import World, derived
from ..controllers.controller import controllers
from .readers import may_forward


class Request(NamedTuple):
    """A request of a prepared claim, by the claim's UID and `PreparedController.group`."""

    uid: str
    group: str


@derived
def seats_by_request(world: World) -> Mapping[Request, Sequence[PreparedController]]:
    """Return the gamepads and the vacant players of each request, from player 1.

    A gamepad that a second claim watches is left out, because that claim reads its mirror. So is a
    gamepad whose input is withheld, which must not feed the mirror of another gamepad.
    """
    seats: dict[Request, list[PreparedController]] = {}
    # A device can choose the address of a vacant player, and may belong to another claim.
    real = {controller.address for controller in controllers(world)}
    vacant = (player for player in world.vacant if player.nodes and player.address not in real)
    members = (*world.prepared, *vacant)
    for claimed in sorted(members, key=lambda claimed: claimed.place or 0):
        if not may_forward(world, claimed.address):
            continue
        is_awaited = any(claimed.address in begun.watched for begun in world.preparing)
        is_watched = is_awaited or len(world.claims_on(claimed.address)) > 1
        if claimed.group and not is_watched:
            seats.setdefault(Request(claimed.claim.uid, claimed.group), []).append(claimed)
    return seats
