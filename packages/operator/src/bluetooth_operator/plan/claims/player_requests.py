"""Decides what happens to a user's request to give a gamepad another player number.

The request is the annotation `bluetooth.liken.sh/player` on the Peripheral. While it is there, the
relay's desired state names the seat with that number. The relay grants it once, and remembers that
for as long as the seat is named. So the operator and the relay can be killed at any point.

The operator removes the annotation when the Peripherals show the result, so a client that sees it
disappear can read the answer from `status.player`. A request that cannot be granted is removed
with an Event.
"""

from __future__ import annotations

from collections.abc import Iterator

from bluezclient import Address

from ... import names
from ...kinds.player_request import PlayerRequest
from ...kinds.resources import PERIPHERALS
from ...world import World
from ..actions import Annotate
from ..controllers.controller import Controller, controllers, is_reachable
from ..events import Event
from .loans import loan_of
from .player_groups import group_of
from .player_numbers import number_of, player_of, seats_by_player

# A request expires after this many seconds, so that one which was made while the operator was down
# does not exchange the players of a later game. The plugin and the page give up before that.
LIFETIME = 60.0


def wanted_seat(world: World, controller: Controller) -> str:
    """Return the address of the seat that a user has chosen for a gamepad, or "".

    A request is ignored while the cached objects may be outdated, because it may be withdrawn.
    """
    peripheral = world.objects.peripherals.get(controller.address)
    request = peripheral.player_request if peripheral else None
    if request is None:
        return ""
    is_granted = _is_granted(world, controller.address, request)
    if not is_granted and (world.is_stale or _obstacle(world, controller, request)):
        return ""
    return _seat(world, controller.address, request)


def answers(world: World) -> Iterator[Annotate]:
    """Yield an action that removes each request which has been granted, or cannot be granted."""
    for controller in controllers(world):
        peripheral = world.objects.peripherals.get(controller.address)
        request = peripheral.player_request if peripheral else None
        if peripheral is None or request is None:
            continue
        seats = seats_by_player(world, controller.address)
        events: tuple[Event, ...] = ()
        is_only_choice = list(seats) == [request.player] == [player_of(world, controller.address)]
        if is_only_choice or _is_granted(world, controller.address, request):
            group = (controller.address, *group_of(world, controller.address))
            is_shown = all(_shows_player(world, address) for address in group)
            if not is_shown and not _has_expired(world, request):
                continue
        elif obstacle := _obstacle(world, controller, request):
            events = (Event("PlayerNotChanged", obstacle, warning=True),)
        else:
            continue
        yield Annotate(PERIPHERALS, peripheral.metadata, names.PLAYER_ANNOTATION, None, events)


def _seat(world: World, address: Address, request: PlayerRequest) -> str:
    """Return the seat with the requested number in a gamepad's group, even without the relay."""
    group = group_of(world, address)
    return next((seat.colons for seat in group if number_of(world, seat) == request.player), "")


def _is_granted(world: World, address: Address, request: PlayerRequest) -> bool:
    """Return whether the relay has granted a request, even if the gamepad has moved on since."""
    granted = world.relay_state(address).granted_seat
    return bool(granted) and granted == _seat(world, address, request)


def _obstacle(world: World, controller: Controller, request: PlayerRequest) -> str:
    """Return why a request is refused, or "" if it is granted as soon as the relay can do that."""
    if request.player is None:
        return f"The value of {names.PLAYER_ANNOTATION} is not a player number. Use one such as 1."
    if _has_expired(world, request):
        return (
            f"The request for player {request.player} was not granted within {LIFETIME:.0f}"
            " seconds. Ask again."
        )
    if player_of(world, controller.address) is None and not group_of(world, controller.address):
        return "The device has no player number, because no pod uses it as a numbered player."
    state = world.relay_state(controller.address)
    if world.relay is None or (loan_of(world, controller.address) and not state.guest):
        return ""  # the relay may be restarting, or may not know the loan yet
    if not is_reachable(world, controller):
        return "The gamepad is off. Switch it on, and ask again."
    possible = sorted(seats_by_player(world, controller.address))
    if not possible:
        return (
            "A guest cannot take the player of a claimed gamepad that is on. Switch that one off."
        )
    if request.player not in possible:
        numbers = " or ".join(map(str, possible))
        return f"The gamepad cannot be player {request.player}. It can only be player {numbers}."
    return ""


def _has_expired(world: World, request: PlayerRequest) -> bool:
    return world.has_reached(request.written_at - world.server_clock_offset + LIFETIME)


def _shows_player(world: World, address: Address) -> bool:
    """Return whether the status of a gamepad's Peripheral has its present player number."""
    peripheral = world.objects.peripherals.get(address)
    return peripheral is None or peripheral.status.player == player_of(world, address)
