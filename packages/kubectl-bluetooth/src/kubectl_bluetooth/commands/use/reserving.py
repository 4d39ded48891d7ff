"""The steps with which `use` hands keyboards over to a workload, and sets them free."""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial

from ...cluster import reservations
from ...cluster.kubectl import Kubectl
from ...model.forecast import handover
from ...model.forecast.forecast import Forecast
from ...model.forecast.turn import Reserve
from ...model.kinds.claims import Devices
from ...model.programs.program import Program
from ...model.state.cluster import ClusterState, Controller
from ...model.text import readable
from ...terminal import Terminal
from ...terminal.steps import Step


def plan(now: ClusterState, found: Forecast, *, restarts: bool) -> list[Reserve]:
    """Return the handovers of the keyboards that a workload is going to have."""
    namespace = found.program.workload.namespace
    return handover.handovers(now, namespace, _expected(found, restarts=restarts))


def _expected(found: Forecast, *, restarts: bool) -> Sequence[Controller]:
    """Return the controllers that a workload is going to have, unless the node is uncertain."""
    program = found.program
    if found.obstacle is not None or not program.replicas:
        return []
    if found.has and not restarts:
        return found.has
    return [] if len(found.alone.by_node) > 1 else found.alone.controllers


def steps_for(kubectl: Kubectl, terminal: Terminal, planned: Sequence[Reserve]) -> list[Step]:
    """Return a step for each change of a reservation that the user may make."""
    allowed = reservations.permitted(kubectl, terminal, planned)
    return [(str(step), partial(reservations.write, kubectl, step)) for step in allowed]


def steps_to_release(
    kubectl: Kubectl, terminal: Terminal, now: ClusterState, program: Program, instead: Devices
) -> list[Step]:
    """Return the steps that free the keyboards which the claim `instead` does not ask for."""
    planned = []
    for entry in handover.releases(now, program, instead):
        if isinstance(entry, str):
            terminal.say(readable(entry))
        else:
            planned.append(entry)
    return steps_for(kubectl, terminal, planned)
