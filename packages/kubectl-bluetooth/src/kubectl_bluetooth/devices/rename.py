"""`kubectl bluetooth rename`, and the prompt that asks for a device's name after a pairing."""

from __future__ import annotations

from dataclasses import replace

from ..kubectl import Kubectl, KubectlError
from ..problem import OK, UNFINISHED, Problem
from ..read_cluster import read_if_used
from ..shared.diagnosis.rename_warning import broken_by_rename
from ..shared.diagnosis.selection import Selection
from ..shared.objects import PERIPHERALS, Peripheral
from ..shared.text import folded, readable
from ..terminal import Terminal
from .lookup import find


def rename(kubectl: Kubectl, terminal: Terminal, device: str, name: str, yes: bool = False) -> int:
    """Set the alias of a paired device to `name`. Return the exit status.

    An empty name removes the alias, so that the device's own name applies again. The command warns
    if a workload selects the device by its old name. On a terminal it then asks for confirmation,
    unless `yes` is set.
    """
    terminal.wait()
    known = find(kubectl, device)
    name = name.strip()
    cluster = read_if_used(kubectl)
    broken = broken_by_rename(cluster, known.name, name or known.own_name)
    for program in broken:
        text = f"{program.workload} selects it by the name {known.label}, and will not find it"
        terminal.say(f"{text} at its next start.", "yellow")
    # Without a terminal the command goes on, as scripts for earlier releases expect.
    if broken and terminal.interactive and not (yes or terminal.confirm("Rename it anyway?", "")):
        raise Problem("Nothing was changed.", UNFINISHED)
    kubectl.patch(PERIPHERALS, known.name, {"alias": name or None})
    terminal.say(
        f"{known.label} ({known.address}) has {f'the name {name}' if name else 'its own name'} now."
    )
    for program in (program for program in broken if program.templates):
        before = Selection.of(program.templates[0])
        named = (name or known.address if text == known.label else text for text in before.named)
        terminal.say(f"This restarts {program.workload} with the new name:")
        terminal.say(f"    {replace(before, named=tuple(named)).command(program.workload)}")
    if not cluster.controllers:  # the user may not read the workloads, or there are none yet
        terminal.say("A claim that selects it by its old name no longer matches.")
    _warn_if_taken(kubectl, terminal, known, name)
    return OK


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
            _warn_if_taken(kubectl, terminal, known, name)
            return replace(known, label=name, alias=name)
    return known


def _warn_if_taken(kubectl: Kubectl, terminal: Terminal, known: Peripheral, name: str) -> None:
    """Print a warning if another paired device is already called `name`."""
    try:
        items = kubectl.items(PERIPHERALS) if name else []
    except KubectlError:  # the alias is already set; the user may not list Peripherals
        return
    for other in map(Peripheral.parse, items):
        if other.name != known.name and folded(other.label) == folded(readable(name)):
            text = f"{other.address} is called {other.label} too."
            terminal.say(f"{text} A claim for this name can get either, so rename one.", "yellow")
