"""`kubectl bluetooth rename`: give a paired device a name."""

from __future__ import annotations

from dataclasses import replace

from ..cluster.device_names import warn_if_taken
from ..cluster.kubectl import Kubectl
from ..cluster.lookup import find
from ..cluster.read_cluster import read_if_used
from ..model.claims.selection import Selection
from ..model.diagnosis.rename_warning import broken_by_rename
from ..model.kinds.peripherals import PERIPHERALS
from ..model.text import readable
from ..problem import OK, UNFINISHED, Problem
from ..terminal import Terminal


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
    # Without a terminal the command goes on, because nobody could answer.
    if broken and terminal.interactive and not (yes or terminal.confirm("Rename it anyway?", "")):
        raise Problem("Nothing was changed.", UNFINISHED)
    kubectl.patch(PERIPHERALS, known.name, {"alias": name or None})
    name = readable(name)  # as the operator publishes it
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
    warn_if_taken(kubectl, terminal, known, name)
    return OK
