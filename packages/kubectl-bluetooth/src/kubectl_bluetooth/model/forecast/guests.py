"""Finds the guests of a workload, and the guests that the start of another workload ends.

A guest is free for the scheduler, so any new pod can be allocated it. `participation` explains
what a guest is.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass

from ..claims.selection import Selection
from ..devices.participation import Part, Role, part_of
from ..kinds.claims import GUESTS, Devices, Template
from ..kinds.peripherals import Peripheral
from ..programs.program import Program, allocated_to, our_claims, program_of
from ..state.cluster import ClusterState, Controller, once_per_state
from ..workloads import Workload
from .matching import can_get


@dataclass(frozen=True)
class LostGuest:
    """A gamepad that stops being the guest of a game, because another workload starts."""

    controller: Controller
    # The game, in the form of `Peripheral.users`.
    hosts: Sequence[str]
    # Whether the new pod gets the gamepad. Otherwise no program has it afterwards.
    is_taken: bool

    def __str__(self) -> str:
        hosts = ", ".join(self.hosts)
        if self.is_taken:
            return (
                f"It takes {self.controller} away from {hosts}, in which that gamepad is a guest."
            )
        return f"{self.controller} can no longer be a guest in {hosts} while both programs run."


@once_per_state
def parts_of_free(cluster: ClusterState) -> dict[str, Part]:
    """Return by name how each controller takes part that the scheduler has not allocated."""
    return {
        controller.name: part_of(cluster.peripherals[controller.name])
        for controller in cluster.controllers
        if not controller.claim and controller.name in cluster.peripherals
    }


@once_per_state
def guests_of(cluster: ClusterState, program: Program) -> list[Controller]:
    """Return the gamepads that are lent to the pods of a workload, with or without a player.

    If `cluster` lacks pods, as in the web page, the pod names in the Peripherals decide.
    """
    lent = {name for name, part in parts_of_free(cluster).items() if part.is_guest}
    if not lent:
        return []
    own = {key for pod in program.pods for _, key in pod.claims()}

    def is_own(known: Peripheral) -> bool:
        if cluster.is_partial:
            return any(map(program.workload.has_pod, known.guest_pods))
        return known.guest_claim in own

    return [
        controller
        for controller in cluster.controllers
        if controller.name in lent and is_own(cluster.paired(controller.name))
    ]


def joined(cluster: ClusterState, program: Program) -> list[Controller]:
    """Return the guests of a workload that work, are on, and play or can play at once."""
    return [
        guest
        for guest in guests_of(cluster, program)
        if guest.is_on and not cluster.fault_of(guest)
        if parts_of_free(cluster)[guest.name].needs_no_restart
    ]


def is_undecided(cluster: ClusterState, known: Peripheral) -> bool:
    """Return whether the operator has yet to say if a newly paired device becomes a guest."""
    role = part_of(known).role
    if role is not Role.FREE or not known.is_gamepad:
        return role is Role.PENDING
    near = (found for found in cluster.controllers if found.node == known.node)
    claims = (cluster.claims[found.claim] for found in near if found.claim in cluster.claims)
    return any(GUESTS in claim.annotations for claim in claims)


def template_with_guests(cluster: ClusterState, program: Program) -> Template | None:
    """Return the claim template with which the next pod of a workload takes guests, or None."""
    pod = program.model_pod
    keys = (f"{pod.namespace}/{claim.entry.template}" for claim in our_claims(cluster, pod))
    templates = (cluster.templates[key] for key in keys if key in cluster.templates)
    return next((found for found in templates if GUESTS in found.claim_annotations), None)


def would_keep_room(program: Program, part: Part) -> bool:
    """Return whether `use --keep-room` would let a further gamepad join without a restart."""
    if not program.templates:
        return False
    template = program.templates[0]
    selection = Selection.of(template)
    lacks_guests = part.role is Role.FREE and GUESTS not in template.claim_annotations
    would_help = part.role is Role.WAITING or lacks_guests
    return would_help and not (selection.keep_room or selection.room_obstacle)


def lost_guests(
    cluster: ClusterState,
    workload: Workload,
    gets: Sequence[Controller],
    template: Template | None,
    stopped: Collection[Workload] = (),
) -> Iterator[LostGuest]:
    """Yield the guests that running games lose when a workload starts with the controllers `gets`.

    `template` is the workload's claim template, and `stopped` are the workloads that end anyway. A
    guest that is off and has no player is left out, because nobody misses it.

    The operator lends no gamepad that two claims would take as a guest. While claims of several
    namespaces have gamepads of a node, it lends only the gamepads that are reserved for one.
    """
    parts = parts_of_free(cluster)
    ending = (program_of(cluster, other) for other in (workload, *stopped))
    spared = {guest.name for program in ending for guest in guests_of(cluster, program)}
    nodes = {found.node for found in gets if cluster.paired(found.name).is_gamepad}
    for guest in cluster.controllers:
        part = parts.get(guest.name, Part())
        if not part.is_guest or guest.name in spared or guest.node not in nodes:
            continue
        if not (guest.is_on or part.player):
            continue
        is_taken = any(controller.name == guest.name for controller in gets)
        if part.claims[0].partition("/")[0] == workload.namespace:
            is_contested = template is not None and _would_take(cluster, template, guest)
        else:
            is_contested = not guest.reserved_for
        if is_taken or is_contested:
            yield LostGuest(guest, part.programs, is_taken)


def obstacle_to_guests(cluster: ClusterState, program: Program, gets: Sequence[Controller]) -> str:
    """Return a sentence on what keeps guests from a workload that starts with `gets`, or "".

    These are the rules of `lost_guests`, seen from the workload that starts.
    """
    if _has_guests_switched_off(cluster):
        return "An administrator has switched guests off, so no gamepad can join the running game."
    namespace = program.workload.namespace
    nodes = {controller.node for controller in gets}
    ending = {controller.claim for controller in (*gets, *allocated_to(cluster, program))}
    for other in cluster.controllers:
        known = cluster.paired(other.name)
        if other.claim in ("", *ending) or other.node not in nodes or not known.is_gamepad:
            continue
        holder = ", ".join(known.users) or f"the claim {other.claim}"
        if other.claim.partition("/")[0] != namespace:
            return (
                f"While {holder} has a gamepad on node {other.node}, a free gamepad can join the"
                f" running game only if it is reserved for the namespace {namespace}. pair and"
                " doctor print the command for that."
            )
        if other.claim in cluster.claims and GUESTS in cluster.claims[other.claim].annotations:
            return f"While {holder} runs too, a free gamepad that suits both games joins neither."
    return ""


def _has_guests_switched_off(cluster: ClusterState) -> bool:
    """Return whether a pod of the operator or a Peripheral shows that no gamepad is lent."""
    containers = (container for pod in cluster.pods.values() for container in pod.spec.containers)
    return any(
        container.name == "operator" and "--guests=false" in container.command
        for container in containers
    ) or any(known.guest.reason == "Disabled" for known in cluster.peripherals.values())


def _would_take(cluster: ClusterState, template: Template, gamepad: Controller) -> bool:
    """Return whether a claim from a template would take a gamepad as a guest."""
    names = template.claim_annotations.get(GUESTS, "").replace(",", " ").split()
    requests = tuple(request for request in template.devices.requests if request.name in names)
    return can_get(cluster, Devices(requests), gamepad)
