"""Computes the player number and the folder names of each controller in a claim.

A request of a claim can be allocated several controllers. For example, a request named "pads" for
two controllers gets the folders pads-1 and pads-2 in /dev/input/by-request, and consecutive player
numbers. Both follow from a controller's place, which is its position within its request.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Sequence
from dataclasses import replace

from draplugin import Allocation, Claim, Refused
from draplugin.parameters import parameters_for
from uinputrelay.lights import PLAYERS

from ..names import MEDIA_SUFFIX
from .delivery import BY_REQUEST
from .parameters import NAMES, Lights, Parameters


def in_order(claim: Claim, ranking: Callable[[str | None], Sequence[str]]) -> Claim:
    """Return a copy of the claim in which the allocated devices of each request are sorted by rank.

    `ranking` takes the value of the claim's parameter `order`, and returns device names in the
    desired order. Devices that it does not list come last in their request.
    """
    requests = [allocation.request for allocation in claim.allocations]

    def key(allocation: Allocation) -> tuple[int, int]:
        request = requests.index(allocation.request)
        if allocation.device.endswith(MEDIA_SUFFIX):  # a media bus takes no parameters
            return request, 0
        ranked = [*ranking(parameters_for(claim, allocation, Parameters).order), allocation.device]
        return request, ranked.index(allocation.device)

    return replace(claim, allocations=tuple(sorted(claim.allocations, key=key)))


def parameters_of(claim: Claim, allocation: Allocation) -> Parameters:
    """Return the parameters that apply to one controller of a claim. Raises ParameterError.

    Several controllers of a request get consecutive player numbers. A claim with admin access only
    observes a controller, so its settings for rumble, lights and the wake press are ignored. They
    belong to the pod that uses the controller.
    """
    parameters = parameters_for(claim, allocation, Parameters)
    if allocation.admin_access:
        return replace(parameters, feedback=frozenset(), lights=Lights(), wake_press=True)
    if parameters.lights.player is None:
        return parameters
    player = (parameters.lights.player - 1 + place_of(claim, allocation)) % PLAYERS + 1
    return replace(parameters, lights=replace(parameters.lights, player=player))


def folder_of(claim: Claim, allocation: Allocation) -> str:
    """Return the name of a controller's folder in /dev/input/by-request.

    The result is empty unless the parameter `discovery` contains `names`. Raises Refused if two
    requests of the claim would get the same folder.
    """
    if NAMES not in parameters_of(claim, allocation).discovery:
        return ""
    folder = _folder(claim, allocation)
    for other in claim.allocations:
        if other.request != allocation.request and _folder(claim, other) == folder:
            raise Refused(
                f"discovery: requests {allocation.request} and {other.request} would both have the"
                f" name {folder}. Rename one of them.",
                "InvalidParameters",
            )
    return folder


def numbered_folder_of(claim: Claim, allocation: Allocation) -> str:
    """Return a second folder name, such as "pads-1", for the only controller of a request.

    The controller gets it if another alternative of the request allows several controllers, and no
    controller of the claim uses that name already. Otherwise the result is an empty string.
    """
    name = allocation.request.partition("/")[0]
    options = claim.resource_claim.spec.devices.options if claim.resource_claim else ()
    specs = (spec for option, spec in options if option.startswith(f"{name}/"))
    is_due = any(spec.count > 1 or spec.allocation_mode == "All" for spec in specs)
    is_free = all(_folder(claim, other) != f"{name}-1" for other in claim.allocations)
    return f"{name}-1" if is_due and is_free and folder_of(claim, allocation) else ""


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


def place_of(claim: Claim, allocation: Allocation) -> int:
    """Return the position of a controller among the controllers of its request, counted from 0.

    With the order `connected` or `paired`, that is its position in the claim, which `in_order` has
    sorted. Otherwise the controllers are counted by address.
    """
    devices = _devices(claim, allocation)
    is_given = parameters_for(claim, allocation, Parameters).puts_connected_first
    return (devices if is_given else sorted(devices)).index(allocation.device)


def _folder(claim: Claim, allocation: Allocation) -> str:
    """Return a controller's folder name: the name of its request, with a number if needed."""
    name = allocation.request.partition("/")[0]
    is_one = len(_devices(claim, allocation)) == 1 and not _takes_all(claim, allocation)
    return name if is_one else f"{name}-{place_of(claim, allocation) + 1}"


def _takes_all(claim: Claim, allocation: Allocation) -> bool:
    options = claim.resource_claim.spec.devices.options if claim.resource_claim else ()
    return any(
        name == allocation.request and spec.allocation_mode == "All" for name, spec in options
    )


def _devices(claim: Claim, allocation: Allocation) -> list[str]:
    """Return the names of all devices that belong to the same request as this allocation."""
    return [other.device for other in claim.allocations if other.request == allocation.request]
