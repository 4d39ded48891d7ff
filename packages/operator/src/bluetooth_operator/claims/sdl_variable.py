"""Builds the variable SDL_JOYSTICK_DEVICE, which gives SDL the gamepads in player order."""

from __future__ import annotations

from collections.abc import Collection

from draplugin import Claim

from .by_request_folders import folder_of
from .device_files_and_udev import BY_REQUEST
from .players_and_admin_access import parameters_of, place_of


def sdl_order(claim: Claim, gamepads: Collection[str]) -> dict[str, str]:
    """Return the environment variable that makes SDL open a claim's gamepads in player order.

    Without SDL_JOYSTICK_DEVICE, SDL uses the order in which the relay has created their mirrors.
    SDL's documentation says that commas separate the paths, but
    src/joystick/linux/SDL_sysjoystick.c splits at colons. The result is empty unless a gamepad has
    both the parameter `order` and a folder in /dev/input/by-request.
    """
    requests = [allocation.request for allocation in claim.allocations]
    ordered = sorted(
        (requests.index(allocation.request), place_of(claim, allocation), folder)
        for allocation in claim.allocations
        if allocation.device in gamepads
        and parameters_of(claim, allocation).order
        and (folder := folder_of(claim, allocation))
    )
    paths = ":".join(f"{BY_REQUEST}/{folder}/joystick" for *_, folder in ordered)
    return {"SDL_JOYSTICK_DEVICE": paths} if paths else {}
