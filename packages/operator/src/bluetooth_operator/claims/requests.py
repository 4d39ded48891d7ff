"""What one controller of a claim gets, from the parameters of its request and its place in it."""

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
    """Return the claim with the allocations of each request sorted.

    `ranking` returns the names of the devices, best first, for a value of the parameter `order`.
    """
    requests = [each.request for each in claim.allocations]

    def key(allocation: Allocation) -> tuple[int, int]:
        request = requests.index(allocation.request)
        if allocation.device.endswith(MEDIA_SUFFIX):  # a media bus takes no parameters
            return request, 0
        ranked = [*ranking(parameters_for(claim, allocation, Parameters).order), allocation.device]
        return request, ranked.index(allocation.device)

    return replace(claim, allocations=tuple(sorted(claim.allocations, key=key)))


def parameters_of(claim: Claim, allocation: Allocation) -> Parameters:
    """The parameters for one controller; raises ParameterError.

    Several controllers of a request get consecutive player numbers. A claim with admin access only
    observes a controller, whose motors, lights and wake press belong to the pod that uses it.
    """
    parameters = parameters_for(claim, allocation, Parameters)
    if allocation.admin_access:
        return replace(parameters, feedback=frozenset(), lights=Lights(), wake_press=True)
    if parameters.lights.player is None:
        return parameters
    player = (parameters.lights.player - 1 + place_of(claim, allocation)) % PLAYERS + 1
    return replace(parameters, lights=replace(parameters.lights, player=player))


def folder_of(claim: Claim, allocation: Allocation) -> str:
    """The name of a controller in /dev/input/by-request; empty unless the claim asks for names."""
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
    """The second name of a lone controller whose request could have had several, or nothing."""
    name = allocation.request.partition("/")[0]
    options = claim.resource_claim.spec.devices.options if claim.resource_claim else ()
    specs = (spec for option, spec in options if option.startswith(f"{name}/"))
    is_due = any(spec.count > 1 or spec.allocation_mode == "All" for spec in specs)
    is_free = all(_folder(claim, other) != f"{name}-1" for other in claim.allocations)
    return f"{name}-1" if is_due and is_free and folder_of(claim, allocation) else ""


def sdl_order(claim: Claim, gamepads: Collection[str]) -> dict[str, str]:
    """The variable with which SDL opens the gamepads in the order of their places.

    Otherwise it takes the order in which the relay has created their mirrors. Its documentation
    says commas, but src/joystick/linux/SDL_sysjoystick.c splits at colons.
    """
    requests = [each.request for each in claim.allocations]
    ordered = sorted(
        (requests.index(each.request), place_of(claim, each), folder)
        for each in claim.allocations
        if each.device in gamepads
        and parameters_of(claim, each).order
        and (folder := folder_of(claim, each))
    )
    paths = ":".join(f"{BY_REQUEST}/{folder}/joystick" for *_, folder in ordered)
    return {"SDL_JOYSTICK_DEVICE": paths} if paths else {}


def place_of(claim: Claim, allocation: Allocation) -> int:
    """The place of a controller among those of its request, from 0."""
    devices = _devices(claim, allocation)
    is_given = parameters_for(claim, allocation, Parameters).puts_connected_first
    return (devices if is_given else sorted(devices)).index(allocation.device)


def _folder(claim: Claim, allocation: Allocation) -> str:
    name = allocation.request.partition("/")[0]
    is_one = len(_devices(claim, allocation)) == 1 and not _takes_all(claim, allocation)
    return name if is_one else f"{name}-{place_of(claim, allocation) + 1}"


def _takes_all(claim: Claim, allocation: Allocation) -> bool:
    options = claim.resource_claim.spec.devices.options if claim.resource_claim else ()
    return any(
        name == allocation.request and spec.allocation_mode == "All" for name, spec in options
    )


def _devices(claim: Claim, allocation: Allocation) -> list[str]:
    return [each.device for each in claim.allocations if each.request == allocation.request]
