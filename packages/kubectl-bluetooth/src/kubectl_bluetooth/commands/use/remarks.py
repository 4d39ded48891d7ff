"""The notes and warnings that `use` prints with its plan."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace

from ...model.claims import selection_change
from ...model.claims.selection import Selection
from ...model.diagnosis import input_reader, mount_collisions, privilege
from ...model.diagnosis.mount_collisions import Collision
from ...model.finding import Finding
from ...model.forecast.guests import obstacle_to_guests
from ...model.installation.operator_release import too_old
from ...model.programs.managers import manager_of
from ...model.programs.program import Program, our_claims
from ...model.programs.variables import SDL
from ...model.state.cluster import ClusterState, Controller
from ...model.workloads import OWN_CLAIM
from . import environment, fixed_paths, guest_option, hidraw_option, mount_removal, player_order
from .goal import Goal

_FOR_REPOSITORY = "With -o yaml you get it for your repository instead."
_ABOUT_MANAGER = {
    "helm": "helm upgrade keeps this, unless the chart sets the same fields itself.",
    "gitops": f"Argo CD or Flux can undo this. {_FOR_REPOSITORY}",
    "other": f"It was applied by {{tool}}, which can undo this. {_FOR_REPOSITORY}",
}


def notes(
    now: ClusterState, program: Program, goal: Goal, gets: Sequence[Controller]
) -> Iterator[str]:
    """Yield the remarks that `kubectl bluetooth use` prints below its list of planned changes.

    For example, they say which controllers the workload loses, which container gets the
    controllers, and that a GitOps tool can undo the change. `gets` are the controllers with which
    the workload would start.
    """
    item = goal.item
    chosen = goal.container.name
    before = now.templates.get(f"{item.namespace}/{item.claim_template}")
    if before is not None:
        selections = Selection.of(before), Selection.of(goal.template)
        yield from selection_change.comparison(now, program, *selections)
    loses_mount = any(collision.covers_device_files for collision in goal.collisions)
    yield from fixed_paths.notes(before, goal.template, loses_mount=loses_mount)
    yield from hidraw_option.notes(now, goal.template)
    yield from player_order.notes(now, goal.template)
    yield from guest_option.notes(before, goal.template, obstacle_to_guests(now, program, gets))
    containers = item.template.spec.running_containers
    if others := ", ".join(container.name for container in containers if container.name != chosen):
        yield f"The container {chosen} gets the controllers. --container chooses another: {others}."
    changed = replace(program, templates=[goal.template])
    doubt = input_reader.doubt(changed, program.model_pod, goal.template.devices)
    if doubt is not None and doubt.holder == chosen:
        yield f"{chosen} has them already, but {doubt.likely} may be the one that reads the input."
    for claim in our_claims(now, program.model_pod):
        if claim.name != OWN_CLAIM:
            yield f"It also keeps its claim {claim.name}, which needs controllers of its own."
    if not goal.by_annotation and set(goal.container.claims) - {OWN_CLAIM}:
        yield (
            f"Its container {chosen} has another claim, and tools replace that list as a whole. So"
            " applying its manifest again takes the controllers away. Add the output of -o yaml to"
            " the manifest."
        )
    if about_release := too_old(now.pods.values()):
        yield about_release
    yield from mount_removal.other_ways_to_input(goal.container)
    if goal.variables.get(SDL, "") not in ("", SDL.container_in(program.item)):
        yield environment.SHORT_NOTE
    if manager := manager_of(item):
        yield _ABOUT_MANAGER[manager.kind].format(tool=manager.name)
    selection = Selection.of(goal.template)
    if selection.end_after and len(selection.named) + selection.players > 1:
        yield "With --end-after, the pod ends when any one of its controllers is off that long."
    if item.replicas > 1:
        yield "It has several replicas, and each of them needs controllers of its own."


def notes_on_mounts(goal: Goal, removed: Sequence[Collision]) -> Iterator[str]:
    """Yield notes about the mounts that stay, and about the effects of those that are removed."""
    yield from (str(found) for found in goal.collisions if found not in removed)
    if any(collision.covers_device_files for collision in removed):
        yield mount_collisions.LOSS
    if removed:
        yield (
            "--undo puts the mounts back. Remove them from your manifest too, or kubectl apply"
            " adds them again."
        )


def warnings(
    now: ClusterState, program: Program, goal: Goal, removed: Sequence[Collision]
) -> Iterator[Finding]:
    """Yield the warnings about the privilege of the container, as it is after the change."""
    gone = [collision.mount for collision in removed]
    mounts = tuple(mount for mount in goal.container.mounts if mount not in gone)
    item = environment.applied(goal.item, goal.variables)
    spec = item.template.spec
    (container,) = (found for found in spec.running_containers if found.name == goal.container.name)
    changed = replace(program, item=item, templates=[goal.template])
    devices = goal.template.devices
    return privilege.warnings(now, changed, spec, replace(container, mounts=mounts), devices)
