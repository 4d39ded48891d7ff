"""Marks the devices in a claim for which its pods are evicted.

The next pod of a Deployment would join a standing claim before that is released, whatever its
taints are, and be evicted too. The policy `evictions` in deploy/base refuses new users of a marked
claim. The API server removes the marks with the allocation.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from draplugin import Device

from ...world import World
from ..actions import MarkClaim
from .tolerations import LEAD, evicted_at


def marks(world: World, devices: Sequence[Device]) -> Iterator[MarkClaim]:
    """One write for each claim whose marks differ from what the taints of `devices` mean."""
    taints = {device.name: device.taints for device in devices if world.taints_kept}
    for claim in world.allocated or ():
        evicting = frozenset(
            allocation.device
            for allocation in claim.allocations
            for taint in taints.get(allocation.device, ())
            if evicted_at(world, allocation, taint) <= world.now + LEAD
        )
        if evicting != claim.marked:
            yield MarkClaim(claim, evicting)
