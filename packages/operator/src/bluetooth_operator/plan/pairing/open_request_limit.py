"""Limits how many PairingRequests of one namespace are open on a node at the same time."""

from __future__ import annotations

from ...kinds.pairing_request import PairingRequest
from ...world import World

# The maximum number of requests of one namespace that are open on a node at the same time.
MAX_OPEN = 4


def has_to_wait(world: World, request: PairingRequest) -> bool:
    """Return whether a request must wait because its namespace is at the limit of open requests.

    It waits if `MAX_OPEN` other requests of the namespace on this node are open or ahead of it.
    """
    namespace = request.metadata.namespace
    unfinished = [
        other
        for other in world.objects.requests
        if other.metadata.namespace == namespace and _is_counted(world, other)
    ]
    # Open requests come first, and then the oldest requests.
    first = sorted(unfinished, key=lambda other: other.status.phase != "Open")[:MAX_OPEN]
    return request not in first


def _is_counted(world: World, request: PairingRequest) -> bool:
    """Return whether a PairingRequest counts towards its namespace's limit of open requests.

    It counts if it is open on this node, or would open here as soon as the limit allows that.
    """
    if request.finished or request.metadata.deleting:
        return False
    if request.status.phase == "Open":
        return request.adapter in world.owned_adapters()
    return not request.problem and request.adapter in world.used_radios()
