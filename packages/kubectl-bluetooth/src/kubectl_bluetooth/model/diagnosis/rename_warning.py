"""Finds the workloads that would no longer find a controller after it is renamed."""

from __future__ import annotations

from ..forecast.matching import wants
from ..kinds.slices import as_attribute
from ..programs.program import Program, programs
from ..state import what_if
from ..state.cluster import ClusterState
from ..text import readable


def broken_by_rename(cluster: ClusterState, device: str, name: str) -> list[Program]:
    """Return the workloads whose claims match a device now, but would not match it after a rename.

    `device` is the name of the Peripheral. `name` is its new alias or, if the alias is removed, the
    name that the device reports.
    """
    renamed = what_if.with_attribute(cluster, "name", as_attribute(readable(name)), device)
    before = cluster.controller(device)
    after = renamed.controller(device)
    if before is None or after is None:
        return []
    # A workload can take another device of that node with the old name instead.
    namesakes = [
        other
        for other in renamed.controllers
        if other.node == before.node
        and other.attributes.get("name") == before.attributes.get("name")
    ]
    return [
        program
        for program in programs(cluster)
        if wants(cluster, program, before)
        and not any(wants(renamed, program, found) for found in (after, *namesakes))
    ]
