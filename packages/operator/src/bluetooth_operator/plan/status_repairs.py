"""Removes members of a status that have the wrong type, such as those of an earlier CRD.

The API server refuses each apply to an object that has one, because it cannot convert the stored
object to its schema. A merge patch does not need that.
"""

from __future__ import annotations

from collections.abc import Iterator

from ..kinds.form import render
from ..kinds.resources import ADAPTERS, PAIRINGREQUESTS, PERIPHERALS
from ..world import World
from .actions import RepairStatus


def repairs(world: World) -> Iterator[RepairStatus]:
    """One patch for each such object, by the leader. The object's own operator then writes it."""
    objects = world.objects
    for resource, of_kind in (
        (ADAPTERS, objects.adapters.values()),
        (PERIPHERALS, objects.peripherals.values()),
        (PAIRINGREQUESTS, objects.requests),
    ):
        for known in of_kind if world.is_leader else ():
            if known.malformed:
                # A later apply removes no member that a patch has set. Each one sets the phase.
                kept = {"phase": render(known.status).get("phase")}
                members = {name: kept.get(name) for name in known.malformed}
                yield RepairStatus(resource, known.metadata, members)
