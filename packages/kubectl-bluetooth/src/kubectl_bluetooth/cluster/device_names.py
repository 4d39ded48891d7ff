"""Asks for the name of a newly paired device, and warns if two devices have one name."""

from __future__ import annotations

from dataclasses import replace

from ..model.kinds.peripherals import PERIPHERALS, Peripheral
from ..model.text import folded, readable
from ..terminal import Terminal
from .kubectl import Kubectl, KubectlError


def ask_for_name(kubectl: Kubectl, terminal: Terminal, known: Peripheral) -> Peripheral:
    """Ask the user to name a device, store the name as its alias, and return the renamed device.

    The device is returned unchanged if the user enters nothing or may not patch Peripherals.
    """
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
            warn_if_taken(kubectl, terminal, known, name)
            return replace(known, label=name, alias=name)
    return known


def warn_if_taken(kubectl: Kubectl, terminal: Terminal, known: Peripheral, name: str) -> None:
    """Print a warning if another paired device is already called `name`."""
    try:
        items = kubectl.items(PERIPHERALS) if name else []
    except KubectlError:  # the alias is already set; the user may not list Peripherals
        return
    for other in map(Peripheral.parse, items):
        if other.name != known.name and folded(other.label) == folded(readable(name)):
            text = f"{other.address} is called {other.label} too."
            terminal.say(f"{text} A claim for this name can get either, so rename one.", "yellow")
