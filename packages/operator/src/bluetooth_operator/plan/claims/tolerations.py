"""When Kubernetes evicts the pods of a claim, and whether that has happened to a sleeping device.

The time of a toleration counts from the taint's `timeAdded`. The scheduler ignores it, and would
give the device to each new pod, which is evicted at once (pkg/controller/devicetainteviction).
"""

from __future__ import annotations

import math
from collections.abc import Iterator

from draplugin import Allocation, Taint

from ... import names
from ...kinds.conditions import seconds
from ...world import World

DISCONNECTED = Taint(names.TAINT_DISCONNECTED, "NoExecute")
# By its value the slice remembers the cause, also after the claim is gone and through a restart.
EXPIRED = Taint(names.TAINT_NO_INPUT_NODE, "NoSchedule", "toleration-expired")
# Seconds by which a claim is marked before its toleration ends. The next pod comes within
# milliseconds, and the clock of the controller can differ.
LEAD = 2.0


def evicted_at(world: World, allocation: Allocation, taint: Taint) -> float:
    """When the claim's pods are evicted for this taint; infinite if they never are."""
    limits = _limits(allocation, taint)
    if taint.effect != "NoExecute" or None in limits:
        return math.inf
    if not limits:
        return -math.inf
    published = world.published_taints.get(allocation.device, ())
    added = next((it.time_added for it in published if it.key == taint.key), None)
    return (seconds(added or "") or world.now) + min(limit or 0 for limit in limits)


def _limits(allocation: Allocation, taint: Taint) -> list[int | None]:
    """Against an eviction, a toleration has to name the effect."""
    matching = (it for it in allocation.tolerations if it.tolerates(taint))
    return [it.toleration_seconds for it in matching if it.effect == "NoExecute"]


def has_expired(world: World, device: str) -> bool:
    """Whether a claim's toleration has run out since this disconnected device was connected."""
    published = world.published_taints.get(device, ())
    if any((it.key, it.value) == (EXPIRED.key, EXPIRED.value) for it in published):
        return True
    ends = (at for name, at in _ends(world) if name == device)
    return any(at <= world.now for at in ends)


def deadlines(world: World) -> Iterator[float]:
    """When the tolerations for disconnected devices run out, and when their claims are marked."""
    for name, at in _ends(world):
        if any(it.key == DISCONNECTED.key for it in world.published_taints.get(name, ())):
            yield from (at - LEAD, at)


def _ends(world: World) -> Iterator[tuple[str, float]]:
    for claim in world.allocated or () if world.taints_kept else ():
        for allocation in claim.allocations:
            # Also one without an effect: only the scheduler honours that.
            at = evicted_at(world, allocation, DISCONNECTED)
            if at < math.inf and allocation.tolerates(DISCONNECTED):
                yield allocation.device, at
