"""Writes the reservations that `model.forecast.handover` plans, as far as the user's rights go."""

from __future__ import annotations

import json
from collections.abc import Iterator, Sequence

from ..model.forecast.handover import missing_reservations
from ..model.forecast.turn import Reserve
from ..model.objects import PERIPHERALS
from ..model.ownership import RESERVED_FOR, reservation_command
from ..model.programs import allocated_to, program_of
from ..model.snapshot import Snapshot
from ..model.text import readable
from ..model.workloads import Workload
from ..problem import UNFINISHED, Problem
from ..terminal import Terminal
from . import read_cluster
from .kubectl import Kubectl, KubectlError, Object


def may_change(kubectl: Kubectl, device: str, spec: Object) -> bool:
    """Return whether the API server would let the user set these fields of a Peripheral."""
    patch = f"--patch={json.dumps({'spec': spec})}"
    try:
        kubectl.run("patch", PERIPHERALS, device, "--type=merge", patch, "--dry-run=server")
    except KubectlError as error:
        if error.reason != "Forbidden":
            raise
        return False
    return True


def permitted(kubectl: Kubectl, terminal: Terminal, steps: Sequence[Reserve]) -> list[Reserve]:
    """Return the steps that the user may carry out, and print a command for each other step.

    Raises Problem for a forbidden handover, because the workload could not start without it.
    """
    allowed = []
    for step in steps:
        if may_change(kubectl, step.controller.name, _spec(step)):
            allowed.append(step)
        elif step.is_handover:
            raise Problem("\n".join((*_refusal(step), "Nothing was changed.")), UNFINISHED)
        else:
            for line in _refusal(step):
                terminal.say(line)
    return allowed


def write(kubectl: Kubectl, step: Reserve) -> None:
    """Set or clear `spec.reservedFor` of a Peripheral."""
    kubectl.patch(PERIPHERALS, step.controller.name, _spec(step))


def correct(
    kubectl: Kubectl,
    terminal: Terminal,
    before: Snapshot,
    workload: Workload,
    planned: Sequence[Reserve],
) -> None:
    """Make the reservations match the keyboards that the scheduler has given to a workload.

    `planned` are the steps that followed from the forecast, which can have been wrong.
    """
    if not any(before.paired(name).is_keyboard for name in before.peripherals):
        return
    now = read_cluster.read(kubectl, workload.namespace)
    program = program_of(now, workload)
    has = {controller.name for controller in allocated_to(now, program)}
    foreseen = {step.controller.name for step in planned}
    steps = [
        step for step in missing_reservations(now, program) if step.controller.name not in foreseen
    ]
    for step in planned:
        is_written = now.paired(step.controller.name).reserved_for == step.namespace
        if has and is_written and step.controller.name not in has:
            steps.append(step.reverse)
    for step in permitted(kubectl, terminal, steps):
        terminal.result(readable(f"{step}."))
        write(kubectl, step)


def _spec(step: Reserve) -> Object:
    return {RESERVED_FOR: step.namespace or None}


def _refusal(step: Reserve) -> Iterator[str]:
    if step.earlier:
        state = f"stays reserved for the namespace {step.earlier}"
    else:
        state = "is not reserved, and another namespace can get it during a restart"
    yield readable(
        f"You may not change Peripherals, so {step.controller} {state}. An administrator can run:"
    )
    yield f"    {reservation_command(step.controller.name, step.namespace)}"
