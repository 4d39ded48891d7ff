"""Limits how many PairingRequests of one namespace are open on a node at the same time."""

from __future__ import annotations

from collections import Counter

from ...kinds.pairing_request import PairingRequest
from ...world import World, derived
from ..radio_ownership import owned_adapters, used_radios

# The maximum number of requests of one namespace that are open on a node at the same time.
MAX_OPEN = 4


def has_to_wait(world: World, request: PairingRequest) -> bool:
    """Return whether a request must wait because its namespace is at the limit of open requests.

    It waits if `MAX_OPEN` other requests of the namespace on this node are open or ahead of it.
    """
    return request.metadata.uid not in _admitted(world)


@derived
def _admitted(world: World) -> frozenset[str]:
    """Return the UIDs of the first `MAX_OPEN` requests of each namespace on this node."""
    counted = [request for request in world.objects.requests if _is_counted(world, request)]
    # Open requests come first, and then the oldest requests.
    counted.sort(key=lambda request: request.status.phase != "Open")
    places: Counter[str] = Counter()
    admitted = set()
    for request in counted:
        places[request.metadata.namespace] += 1
        if places[request.metadata.namespace] <= MAX_OPEN:
            admitted.add(request.metadata.uid)
    return frozenset(admitted)


def _is_counted(world: World, request: PairingRequest) -> bool:
    """Return whether a PairingRequest counts towards its namespace's limit of open requests.

    It counts if it is open on this node, or would open here as soon as the limit allows that.
    """
    if request.finished or request.metadata.deleting:
        return False
    if request.status.phase == "Open":
        return request.adapter in owned_adapters(world)
    return not request.problem and request.adapter in used_radios(world)
