"""`kubectl bluetooth rename`, and the question for a name after a pairing."""

from __future__ import annotations

from dataclasses import replace

from ..kubectl import Kubectl, KubectlError
from ..problem import OK
from ..shared.objects import PERIPHERALS, Peripheral
from ..shared.text import readable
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
    _warn_if_taken(kubectl, terminal, known, name)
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
            _warn_if_taken(kubectl, terminal, known, name)
            return replace(known, label=name, alias=name)
    return known


def _warn_if_taken(kubectl: Kubectl, terminal: Terminal, known: Peripheral, name: str) -> None:
    try:
        items = kubectl.items(PERIPHERALS) if name else []
    except KubectlError:  # the name is set, and the user may not list
        return
    for other in map(Peripheral.parse, items):
        if other.name != known.name and other.label.casefold() == readable(name).casefold():
            text = f"{other.address} is called {other.label} too."
            terminal.say(f"{text} A claim for this name can get either, so rename one.", "yellow")
