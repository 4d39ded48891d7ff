"""Removes status fields that have the wrong type, such as fields written for an earlier CRD.

The API server refuses every server-side apply to an object with such a field, because it cannot
convert the stored object to the current schema. A merge patch does not need that conversion, so the
repair uses a merge patch.
"""

from __future__ import annotations

from collections.abc import Iterator

from ..kinds.json_conversion import render
from ..kinds.resources import ADAPTERS, PAIRINGREQUESTS, PERIPHERALS
from ..world import World
from .actions import RepairStatus


def repairs(world: World) -> Iterator[RepairStatus]:
    """Yield a patch that removes the status fields of the wrong type, for each object with any.

    Only the leader repairs objects. Afterwards, the operator that serves the object can write its
    status again.
    """
    if not world.is_leader:
        return
    objects = world.objects
    for resource, of_kind in (
        (ADAPTERS, objects.adapters.values()),
        (PERIPHERALS, objects.peripherals.values()),
        (PAIRINGREQUESTS, objects.requests),
    ):
        for known in of_kind:
            if known.malformed:
                # A later apply cannot remove a field that a patch has set, so the fields are
                # removed instead of corrected. The exception is the phase, which every apply sets.
                kept = {"phase": render(known.status).get("phase")}
                members = {name: kept.get(name) for name in known.malformed}
                yield RepairStatus(resource, known.metadata, members)
