"""`kubectl bluetooth block` and `unblock`: a blocked device stays paired, and cannot connect."""

from __future__ import annotations

from ..cluster.kubectl import Kubectl
from ..cluster.lookup import find
from ..model.devices.participation import part_of
from ..model.kinds.peripherals import PERIPHERALS, Peripheral
from ..problem import OK, UNFINISHED, Problem
from ..terminal import Terminal
from ..terminal.operator_timeout import OperatorTimeout

TICK = 1.0  # seconds


def set_blocked(kubectl: Kubectl, terminal: Terminal, device: str, is_blocked: bool) -> int:
    """Block or unblock a paired device, and wait until the operator has applied the change.

    This sets `spec.trusted` of the Peripheral. `device` is an address or a name. Returns the exit
    status.
    """
    terminal.wait()
    known = find(kubectl, device)
    part = part_of(known)  # the block ends the loan of a guest
    kubectl.patch(PERIPHERALS, known.name, {"trusted": not is_blocked})
    operator_timeout = OperatorTimeout(terminal, "It makes the change when it runs again. ")
    for event in kubectl.watch(PERIPHERALS, known.name, tick=TICK):
        if event is not None and event.type == "DELETED":
            raise Problem(f"{known.label} was unpaired meanwhile.", UNFINISHED)
        if event is not None and event.object:
            known = Peripheral.parse(event.object)
            if _is_done(known, is_blocked):
                break
        operator_timeout.check(False)
    terminal.say(f"{known.label} ({known.address}) is {'' if is_blocked else 'un'}blocked.")
    if is_blocked and (programs := known.users or part.programs):
        terminal.say(f"{', '.join(programs)} keeps running, and gets no input from it.")
    elif not is_blocked and not known.is_connected_by_cable:
        terminal.say(known.advice or "Press a button to connect it.")
    return OK


def _is_done(known: Peripheral, is_blocked: bool) -> bool:
    """Return whether the operator has applied the block or the unblocking to this Peripheral."""
    if not known.is_answered or known.is_blocked != is_blocked:
        return False
    return known.connected.status != "True" if is_blocked else known.ready.reason != "NotTrusted"
