"""Decides whether a paired device is usable. `doctor`, `list` and `use` all print this verdict.

The web page has words of its own, but shows a problem for the same devices: those with
`Peripheral.advice`, or with the condition Stable.
"""

from __future__ import annotations

import shlex

from ..finding import Finding, Status
from ..kinds.conditions import words_for
from ..kinds.peripherals import Peripheral
from .ownership import kept_by_node


def verdict(known: Peripheral) -> Finding | None:
    """Return what is wrong with a paired device and what to do, or None if all is well.

    It is only a warning if the device may return at the next press of a button, as after it has
    been out of range.
    """
    is_ready = known.ready.status == "True" and known.shown == known.connected
    is_lasting = not is_ready or words_for(known.shown.reason).is_lasting
    if known.stable.status == "False" and not (known.advice and is_lasting):
        return Finding("warning", f"{known}: {known.stable.message}")
    if not known.advice:
        return None
    status: Status = "problem" if is_lasting else "warning"
    # The operator puts a command at the end of its message. It gets a line of its own here.
    text, _, arguments = known.advice.partition(" run: kubectl ")
    if arguments:
        return Finding(status, f"{known}: {text} run:", f"kubectl {arguments}")
    return Finding(status, f"{known}: {text}")


def fault(known: Peripheral, label: str) -> Finding | None:
    """Return a problem if a Peripheral keeps its device from pods. `label` names the device."""
    if known.is_blocked:
        unblock = f"kubectl bluetooth unblock {shlex.quote(known.argument)}"
        return Finding("problem", f"{label} is blocked.", unblock)
    if known.belongs_to_node:
        return kept_by_node(known)
    if known.ready.status == "False":
        command = f"kubectl describe peripheral {known.name}"
        if known.ready.reason == "KeyMissing":
            command = f"kubectl bluetooth pair {known.address}"
        return Finding("problem", f"{label}: {known.ready.message}", command)
    return None
