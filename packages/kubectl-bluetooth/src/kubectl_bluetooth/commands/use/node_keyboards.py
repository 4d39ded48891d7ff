"""Takes a keyboard from the node for a workload of `use`, but only if a person agrees.

The keyboard can be the only way to log in on the node. So no option replaces the question.
"""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial

from ...cluster import reservations
from ...cluster.kubectl import Kubectl
from ...model.devices.ownership import NOT_SHARED, RESERVED_FOR, about_node_keyboard
from ...model.kinds.peripherals import PERIPHERALS, Peripheral
from ...model.text import readable
from ...problem import UNFINISHED, Problem
from ...terminal import Terminal
from ...terminal.steps import Step

_UNCHANGED = "Nothing was changed."


def steps_to_take(kubectl: Kubectl, keyboards: Sequence[Peripheral], namespace: str) -> list[Step]:
    """Return the steps that take these keyboards from their node, for the pods of a namespace."""
    return [_taking(kubectl, known, namespace) for known in keyboards]


def _taking(kubectl: Kubectl, known: Peripheral, namespace: str) -> Step:
    text = f"End the sharing of {known} with node {known.node}"
    spec = NOT_SHARED
    # A waiting pod of another tenant could get the keyboard before the operator can reserve it.
    is_read_elsewhere = any(not claim.startswith(f"{namespace}/") for claim in known.claims)
    if known.is_keyboard and not (known.reserved_for or is_read_elsewhere):
        text += f" and reserve it for the namespace {namespace}"
        spec = spec | {RESERVED_FOR: namespace}
    return f"{text}, if you agree", partial(kubectl.patch, PERIPHERALS, known.name, spec)


def confirm(kubectl: Kubectl, terminal: Terminal, keyboards: Sequence[Peripheral]) -> None:
    """Raise Problem unless the user may end the sharing of each keyboard, and answers yes."""
    if keyboards and not terminal.interactive:
        raise Problem("\n".join((*map(about_node_keyboard, keyboards), _UNCHANGED)), UNFINISHED)
    for known in keyboards:
        if not reservations.may_change(kubectl, known.name, NOT_SHARED):
            refusal = f"You may not change Peripherals, so ask an administrator. {_UNCHANGED}"
            raise Problem(f"{about_node_keyboard(known)}\n{refusal}", UNFINISHED)
        question = (
            f"{known} can type letters, so it belongs either to the node or to pods. You then"
            f" cannot type with it on the console or the desktop of node {known.node}. Take it from"
            " the node?"
        )
        if not terminal.confirm(readable(question), ""):
            raise Problem(_UNCHANGED, UNFINISHED)
