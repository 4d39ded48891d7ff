"""Builds the variable SDL_JOYSTICK_DEVICE, which gives SDL the gamepads in player order."""

from __future__ import annotations

from collections.abc import Collection, Iterable

from draplugin import Claim

from .by_request_folders import folder_of
from .delivery import BY_REQUEST
from .players import players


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
