"""Writes the handovers that `model.forecast.handover` plans, as far as the user's rights go."""

from __future__ import annotations

import json
from collections.abc import Iterator, Sequence

from ..model.devices.ownership import RESERVED_FOR, reservation_command
from ..model.forecast.turn import Reserve
from ..model.kinds.peripherals import PERIPHERALS
from ..model.text import readable
from ..problem import UNFINISHED, Problem
from ..terminal import Terminal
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
        elif step.namespace:
            raise Problem("\n".join((*_refusal(step), "Nothing was changed.")), UNFINISHED)
        else:
            for line in _refusal(step):
                terminal.say(line)
    return allowed


def write(kubectl: Kubectl, step: Reserve) -> None:
    """Set or clear `spec.reservedFor` of a Peripheral."""
    kubectl.patch(PERIPHERALS, step.controller.name, _spec(step))


def _spec(step: Reserve) -> Object:
    return {RESERVED_FOR: step.namespace or None}


def _refusal(step: Reserve) -> Iterator[str]:
    yield readable(
        f"You may not change Peripherals, so {step.controller} stays reserved for the namespace"
        f" {step.earlier}. An administrator can run:"
    )
    yield f"    {reservation_command(step.controller.name, step.namespace)}"
