"""Chooses the container of a workload that gets the controllers, or asks the user."""

from __future__ import annotations

from ...model.diagnosis.input_reader import Signs, agreed_reader, candidates
from ...model.kinds.claims import Devices
from ...model.kinds.workloads import WorkloadObject
from ...model.workloads import CONTAINER_ANNOTATION, OWN_CLAIM
from ...problem import UNFINISHED, USAGE, Problem
from ...terminal import Terminal
from .options import Options


def container_of(
    item: WorkloadObject, devices: Devices, wanted: str, stated_before: str = ""
) -> str:
    """Return the name of the container that gets the claim, or an empty string if it is not clear.

    The first of these that exists is chosen: the container `wanted`, the container that the pods'
    annotation names or that already uses the claim, the container `stated_before` from an earlier
    `use --container`, and the container on which the evidence for the claim's `devices` agrees.
    Raises Problem if `wanted` is given and does not exist.
    """
    pod = item.template
    names = [container.name for container in pod.spec.running_containers]
    if wanted and wanted not in names:
        raise Problem(f"There is no container {wanted}. These exist: {', '.join(names)}.", USAGE)
    preferred = (
        wanted,
        pod.annotations.get(CONTAINER_ANNOTATION, ""),
        *(container.name for container in pod.spec.containers_with(OWN_CLAIM)),
        stated_before,
        agreed_reader(item.workload, pod.spec, devices),
    )
    return next((name for name in preferred if name in names), "")


def ask(terminal: Terminal, item: WorkloadObject, devices: Devices, options: Options) -> str:
    """Ask which container gets the controllers, and return its name.

    Raises Problem if the user chooses none. Without a terminal, it has the command for each.
    """
    signs = candidates(item.workload, item.template.spec, devices)
    names = list(signs)
    unclear = f"It is not clear which container of {item.workload} reads the input."
    if not terminal.interactive:
        commands = (f"    {options.command(item.workload, name)}" for name in names)
        text = f"{unclear} Nothing was changed. Run one of these commands:"
        raise Problem("\n".join((text, *commands)), UNFINISHED)
    terminal.say(unclear)
    numbered = {str(number): name for number, name in enumerate(names, 1)}
    for number, name in numbered.items():
        terminal.say(f"  {number}. {name}{_described(signs[name])}")
    answer = terminal.ask("Which one gets the controllers? Type its number or its name:")
    if answer in names or answer in numbered:
        return answer if answer in names else numbered[answer]
    mistake = f'"{answer}" is not one of these containers. ' if answer else ""
    raise Problem(f"{mistake}Nothing was changed.", UNFINISHED)


def _described(signs: Signs) -> str:
    facts = {"mounts input devices": signs.reaches_input, "has a GPU": signs.has_gpu}
    text = " and ".join(fact for fact, is_true in facts.items() if is_true)
    return f", which {text}" if text else ""
