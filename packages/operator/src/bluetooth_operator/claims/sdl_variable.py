"""Builds the variables that tell SDL the order of the players, and how to name the buttons."""

from __future__ import annotations

from collections.abc import Collection, Iterable

from draplugin import Claim
from uinputrelay import Snapshot, has_common_layout

from .by_request_folders import folder_of
from .delivery import BY_REQUEST
from .players import players

_NINTENDO = 0x057E


def sdl_order(
    claim: Claim, gamepads: Collection[str], vacant: Iterable[str] = ()
) -> dict[str, str]:
    """Return the environment variable that makes SDL open a claim's gamepads in player order.

    SDL's documentation says that commas separate the paths, but
    src/joystick/linux/SDL_sysjoystick.c splits at colons. The result is empty unless a gamepad has
    both the parameter `order` and a folder in /dev/input/by-request. `vacant` are the folders of
    the players without a gamepad, which come last.
    """
    allocated = (folder_of(claim, allocation) for allocation in players(claim, gamepads))
    folders = (*allocated, *vacant)
    paths = ":".join(f"{BY_REQUEST}/{folder}/joystick" for folder in folders if folder)
    return {"SDL_JOYSTICK_DEVICE": paths} if paths else {}


def sdl_buttons(exchanged: Iterable[Snapshot]) -> dict[str, str]:
    """Return the environment variable that gives a button the same meaning for every player.

    SDL 2 names Nintendo's buttons by their labels, and all others by their places
    (SDL_gamecontrollerdb.h). The bottom button of a gamepad would be A on one evening, and B on the
    next, when the gamepad feeds the mirror of a Switch Pro. `exchanged` are the input nodes of the
    gamepads that may change their players. The result is empty unless they are of both kinds.
    """
    kinds = {snapshot.vendor == _NINTENDO for snapshot in exchanged if has_common_layout(snapshot)}
    return {"SDL_GAMECONTROLLER_USE_BUTTON_LABELS": "0"} if len(kinds) > 1 else {}
