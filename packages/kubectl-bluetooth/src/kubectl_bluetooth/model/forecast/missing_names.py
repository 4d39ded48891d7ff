"""Advises how a workload starts without a controller that the user has named, and that is gone."""

from __future__ import annotations

from dataclasses import replace

from ..claims.selection import Selection
from ..objects import address_of
from ..programs import Program
from ..snapshot import Snapshot


def advice_without_missing(cluster: Snapshot, program: Program) -> list[str]:
    """Return the lines with the `use` command that names only the usable controllers of a workload.

    The result is empty if all named controllers are usable, or if no controller would be left.
    """
    if not program.templates:
        return []
    usable = {
        text
        for controller in cluster.controllers
        if "unavailable" not in controller.attributes and not cluster.fault_of(controller)
        for text in (address_of(controller.name), controller.attributes.get("name"))
    }
    before = Selection.of(program.templates[0])
    after = replace(before, named=tuple(text for text in before.named if text in usable))
    if after == before or not str(after):
        return []
    return [
        "To start it with its other controllers, run:",
        f"    {after.command(program.workload)}",
    ]
