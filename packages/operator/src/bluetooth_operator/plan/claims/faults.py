"""Finds the claims for which planning raises an exception, and plans everything else.

Such an exception is a bug in the operator. But tenants write the claims, and no tenant may keep the
operator from blocking a device, unpairing it or saving a key.

A faulty claim is not left out, because its devices and their numbers would then count as free while
its pods still read them. It only loses the settings that its pods can run without.
"""

from __future__ import annotations

from collections.abc import Callable, Collection
from dataclasses import replace
from typing import TypeVar

from draplugin import ClaimRef, Toleration

from ...claims.parameters import Parameters
from ...claims.prepared import PreparedController
from ...kinds.resource_claim import AllocatedClaim
from ...world import World

_Plan = TypeVar("_Plan")
# With these tolerations, the operator does not announce an eviction that may never happen.
# They do have a limit, because the operator would otherwise switch off an idle gamepad, which the
# claim's real tolerations may not survive.
_FOR_DECADES = (Toleration(operator="Exists", effect="NoExecute", toleration_seconds=10**9),)


def despite_faults(
    decide: Callable[[World], _Plan], world: World
) -> tuple[_Plan, dict[ClaimRef, Exception]]:
    """Return the result of `decide`, and the exception that each faulty claim has caused.

    An exception that no claim causes is raised.
    """
    try:
        return decide(world), {}
    except Exception:
        claims = {claimed.claim for claimed in (*world.prepared, *world.vacant)}
        claims |= {claim.ref for claim in world.allocated or ()}
        decided = decide(_without_settings(world, claims))
    faults = {}
    for claim in sorted(claims, key=str):
        try:
            decided = decide(_without_settings(world, claims - {claim}))
        except Exception as error:
            faults[claim] = error
        else:
            claims.remove(claim)
    return decided, faults


def _without_settings(world: World, claims: Collection[ClaimRef]) -> World:
    """Return a world in which these claims have their devices and inputs, but no other settings."""

    def prepared(claimed: PreparedController) -> PreparedController:
        if claimed.claim not in claims:
            return claimed
        # Without `inputs` a pod would get more events, and without `discovery` lose device files.
        kept = Parameters(inputs=claimed.parameters.inputs, discovery=claimed.parameters.discovery)
        vacant = tuple(map(prepared, claimed.vacant))
        return replace(claimed, parameters=kept, guest_options=(), vacant=vacant)

    def allocated(claim: AllocatedClaim) -> AllocatedClaim:
        if claim.ref not in claims:
            return claim
        allocations = (replace(found, tolerations=_FOR_DECADES) for found in claim.allocations)
        return replace(claim, allocations=tuple(allocations))

    return replace(
        world,
        prepared=tuple(map(prepared, world.prepared)),
        preparing=tuple(
            replace(begun, vacant=tuple(map(prepared, begun.vacant))) for begun in world.preparing
        ),
        allocated=world.allocated and tuple(map(allocated, world.allocated)),
    )
