"""Computes the parameters of each controller in a claim, such as its player number.

A request of a claim can be allocated several controllers. For example, a request for two gamepads
gets two consecutive player numbers. They follow from a controller's place, which is its position
within its request. A claim with admin access gets no rumble and no lights.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Sequence
from dataclasses import replace

from draplugin import Allocation, Claim
from draplugin.parameters import parameters_for
from uinputrelay import PLAYERS, Snapshot, has_analog_triggers, has_common_layout

from ..names import MEDIA_SUFFIX
from .parameters import JS0, PAIRED, SWITCHED_ON, Lights, Parameters


def in_order(claim: Claim, ranking: Callable[[str | None], Sequence[str]]) -> Claim:
    """Return a copy of the claim in which the allocated devices of each request are sorted by rank.

    `ranking` takes the value of the claim's parameter `order`, and returns device names in the
    desired order. Devices that it does not list come last in their request.
    """
    requests = [allocation.request for allocation in claim.allocations]

    def key(allocation: Allocation) -> tuple[int, int]:
        request = requests.index(allocation.request)
        if requests.count(allocation.request) == 1:
            return request, 0
        if allocation.device.endswith(MEDIA_SUFFIX):  # a media bus takes no parameters
            return request, 0
        ranked = [*ranking(parameters_for(claim, allocation, Parameters).order), allocation.device]
        return request, ranked.index(allocation.device)

    return replace(claim, allocations=tuple(sorted(claim.allocations, key=key)))


def layout_rank(snapshots: Iterable[Snapshot]) -> int:
    """Return a sort key that puts those gamepads first whose mirrors suit other models best.

    Any common model can feed a mirror with a common layout, but on that of a Switch Pro it loses
    its analog triggers. `snapshots` are those of the input nodes of one gamepad.
    """
    common = list(filter(has_common_layout, snapshots))
    if not common:
        return 2
    return 0 if any(map(has_analog_triggers, common)) else 1


def players(claim: Claim, gamepads: Collection[str]) -> list[Allocation]:
    """Return a claim's gamepads that have the parameter `order`, beginning with player 1.

    `gamepads` are the names of the claim's devices that are gamepads.
    """
    ordered = _in_places(claim, gamepads)
    return [allocation for allocation in ordered if parameters_of(claim, allocation).order]


def js_number_of(claim: Claim, allocation: Allocation, gamepads: Collection[str]) -> int | None:
    """Return the N of a gamepad's /dev/input/jsN with `discovery: [js0]`, and otherwise None."""
    numbered = [
        other
        for other in _in_places(claim, gamepads)
        if JS0 in parameters_of(claim, other).discovery
    ]
    return numbered.index(allocation) if allocation in numbered else None


def _in_places(claim: Claim, gamepads: Collection[str]) -> list[Allocation]:
    """Return a claim's gamepads in the order of their requests, and of their places in those."""
    requests = [allocation.request for allocation in claim.allocations]

    def key(allocation: Allocation) -> tuple[int, int]:
        return requests.index(allocation.request), place_of(claim, allocation)

    return sorted((found for found in claim.allocations if found.device in gamepads), key=key)


def parameters_of(claim: Claim, allocation: Allocation) -> Parameters:
    """Return the parameters that apply to one controller of a claim. Raises ParameterError.

    Several controllers of a request get consecutive player numbers. A claim with admin access only
    observes a controller, so its settings for rumble, lights and the wake press are ignored. They
    belong to the pod that uses the controller. Its players never change either.
    """
    parameters = parameters_for(claim, allocation, Parameters)
    if allocation.admin_access:
        order = PAIRED if parameters.order == SWITCHED_ON else parameters.order
        return replace(
            parameters, feedback=frozenset(), lights=Lights(), wake_press=True, order=order
        )
    if parameters.lights.player is None:
        return parameters
    player = (parameters.lights.player - 1 + place_of(claim, allocation)) % PLAYERS + 1
    return replace(parameters, lights=replace(parameters.lights, player=player))


def place_of(claim: Claim, allocation: Allocation) -> int:
    """Return the position of a controller among the controllers of its request, counted from 0.

    With any order but `address`, that is its position in the claim, which `in_order` has
    sorted. Otherwise the controllers are counted by address.
    """
    devices = devices_of_request(claim, allocation)
    is_given = parameters_for(claim, allocation, Parameters).puts_connected_first
    return (devices if is_given else sorted(devices)).index(allocation.device)


def devices_of_request(claim: Claim, allocation: Allocation) -> list[str]:
    """Return the names of all devices that belong to the same request as this allocation."""
    return [other.device for other in claim.allocations if other.request == allocation.request]
