"""`kubectl bluetooth rename`, and the question for a name after a pairing."""

from __future__ import annotations

from dataclasses import replace

from ..kubectl import Kubectl, KubectlError
from ..problem import OK
from ..shared.objects import PERIPHERALS, Peripheral
from ..terminal import Terminal
from .finding import find


def rename(kubectl: Kubectl, terminal: Terminal, device: str, name: str) -> int:
    """Set the alias; an empty one gives the device its own name again. Returns the exit status."""
    terminal.wait()
    known, name = find(kubectl, device), name.strip()
    kubectl.patch(PERIPHERALS, known.name, {"alias": name or None})
    terminal.say(
        f"{known.label} ({known.address}) has {f'the name {name}' if name else 'its own name'} now."
    )
    terminal.say("A claim that selects it by its old name no longer matches.")
    return OK


def ask_for_name(kubectl: Kubectl, terminal: Terminal, known: Peripheral) -> Peripheral:
    """Return the device with the name that the user gives it, if the user may."""
    try:
        kubectl.run("auth", "can-i", "patch", PERIPHERALS, "--all-namespaces", "--quiet")
    except KubectlError:
        return known
    while name := terminal.ask(f"Give it a name, or press Enter for {known.label}:"):
        try:
            kubectl.patch(PERIPHERALS, known.name, {"alias": name})
        except KubectlError as error:
            terminal.say(str(error))
        else:
            return replace(known, label=name, alias=name)
    return known
