"""What one controller of a claim gets, from the parameters of its request and its place in it."""

from __future__ import annotations

from dataclasses import replace

from draplugin import Allocation, Claim, Refused
from draplugin.parameters import parameters_for
from uinputrelay.lights import PLAYERS

from .parameters import NAMES, Lights, Parameters


def parameters_of(claim: Claim, allocation: Allocation) -> Parameters:
    """The parameters for one controller; raises ParameterError.

    Several controllers of a request get consecutive player numbers. A claim with admin access only
    observes a controller, whose motors and lights belong to the pod that plays with it.
    """
    parameters = parameters_for(claim, allocation, Parameters)
    if allocation.admin_access:
        return replace(parameters, feedback=frozenset(), lights=Lights())
    if parameters.lights.player is None:
        return parameters
    player = (parameters.lights.player - 1 + _place(claim, allocation)) % PLAYERS + 1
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


def _folder(claim: Claim, allocation: Allocation) -> str:
    name = allocation.request.partition("/")[0]
    is_one = len(_devices(claim, allocation)) == 1 and not _takes_all(claim, allocation)
    return name if is_one else f"{name}-{_place(claim, allocation) + 1}"


def _takes_all(claim: Claim, allocation: Allocation) -> bool:
    options = claim.resource_claim.spec.devices.options if claim.resource_claim else ()
    return any(
        name == allocation.request and spec.allocation_mode == "All" for name, spec in options
    )


def _devices(claim: Claim, allocation: Allocation) -> list[str]:
    """The devices of the same request, in the order of their addresses."""
    return sorted(each.device for each in claim.allocations if each.request == allocation.request)


def _place(claim: Claim, allocation: Allocation) -> int:
    return _devices(claim, allocation).index(allocation.device)
