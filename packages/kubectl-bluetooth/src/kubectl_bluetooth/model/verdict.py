"""Decides whether a paired device is usable. `doctor`, `list` and `use` all print this verdict.

The web page has words of its own, but shows a problem for the same devices: those with
`Peripheral.advice`, or with the condition Stable.
"""

from __future__ import annotations

from .finding import Finding, Status
from .objects import Peripheral
from .reasons import words_for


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
