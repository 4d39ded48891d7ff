"""The checks of `doctor` that start from the paired devices: who has each, and who lacks it."""

from __future__ import annotations

import shlex
from collections.abc import Collection, Iterator, Sequence

from ...model.devices.participation import Role, hindrance, part_of, vacancies
from ...model.devices.verdict import verdict
from ...model.diagnosis.checks import about, with_loss
from ...model.diagnosis.mount_collisions import reads_input_of_node
from ...model.finding import Finding
from ...model.kinds.peripherals import Peripheral
from ...model.programs.program import our_claims, programs
from ...model.state.cluster import ClusterState
from ...model.workloads import Workload


def findings(peripherals: Sequence[Peripheral], served: Collection[str] | None) -> list[Finding]:
    """Return a finding for each ready device that says whether it is usable, and who has it.

    Another check reports the devices that are not ready, and those on a node that is missing from
    `served`, the nodes with a running operator.
    """
    vacant = {found.first.name: found.finding for found in vacancies(peripherals)}
    return [
        verdict(known)
        or vacant.get(known.name)
        or hindrance(known)
        or Finding("ok", _description(known), _command(known))
        for known in peripherals
        if known.ready.status == "True" and (served is None or known.node in served)
    ]


def _description(known: Peripheral) -> str:
    if not known.has_input:
        return f"{known} is paired. It is not an input device."
    if known.belongs_to_node:
        return f"{known} is {known.state}, and only the node has it. No pod can get it."
    reservation = f" It is reserved for the namespace {known.reserved_for}."
    return _state_and_users(known) + (reservation if known.reserved_for else "")


def _state_and_users(known: Peripheral) -> str:
    part = part_of(known)
    if part.is_guest:
        return f"{known} is {known.state}. {part.sentence()}"
    if known.users:
        player = f" as player {known.player}" if known.player else ""
        owner = f"{', '.join(known.users)} has it{player}"
    else:
        owner = "only the node has it" if known.is_shared else "no program has it"
    # Otherwise each gamepad in a drawer would repeat the same refusal.
    is_idle = part.role is Role.REFUSED and known.connected.status != "True"
    return f"{known} is {known.state}, and {owner}. {'' if is_idle else part.sentence()}".rstrip()


def _command(known: Peripheral) -> str:
    """Return the command that gives a device to a program, if it is on and nothing has it."""
    is_free = part_of(known).role in (Role.FREE, Role.REFUSED)
    if known.connected.status != "True" or not known.inputs or not is_free or known.is_shared:
        return ""
    selection = "--players 4" if known.is_gamepad else shlex.quote(known.argument)
    place = f" -n {known.reserved_for}" if known.reserved_for else ""
    return f"kubectl bluetooth use deployment/NAME {selection}{place}"


def without_claim(cluster: ClusterState) -> Iterator[Finding]:
    """Yield a warning for each workload that waits in vain for a controller in /dev/input.

    The relay takes the input of every paired controller that is not shared with the node. So a
    program that worked before the installation gets nothing until it has a claim.
    """
    unused = [
        known
        for known in cluster.peripherals.values()
        if known.inputs and not (known.claims or known.is_shared)
        if not (known.is_blocked or known.is_deleted)
    ]
    for program in programs(cluster):
        if program.templates or any(any(our_claims(cluster, pod)) for pod in program.all_pods):
            continue
        nodes = {pod.spec.node_name for pod in program.pods if reads_input_of_node(pod.spec)}
        if missed := [known for known in unused if known.node in nodes]:
            text = (
                f"It mounts the node's /dev/input, but gets no input from"
                f" {' or '.join(known.label for known in missed)} there. Only a pod with a claim"
                " gets a paired controller."
            )
            finding = with_loss(program, _with_remedy(program.workload, text, missed))
            yield about(program.workload, finding)


def _with_remedy(workload: Workload, text: str, missed: Sequence[Peripheral]) -> Finding:
    """Return a warning with the command that gives a workload the controllers that it misses."""
    has_gamepad = any(known.is_gamepad for known in missed)
    selection = "--players 4" if has_gamepad else "--preset kiosk"
    if workload.use:
        return Finding("warning", f"{text} This adds one:", f"{workload.use} {selection}")
    command = f"kubectl bluetooth claim {selection} --template -n {workload.namespace}"
    return Finding("warning", f"{text} Replace the mount with the claim that this prints:", command)
