"""Gives a workload its controllers: shows the plan, asks, makes the changes, and waits."""

from __future__ import annotations

from collections.abc import Sequence

from ...cluster import page_rights, rollout, turns
from ...cluster.kubectl import Kubectl, Object
from ...model.claims.selection import Selection
from ...model.diagnosis.mount_collisions import Collision
from ...model.forecast.forecast import Forecast
from ...model.forecast.guests import LostGuest, lost_guests
from ...model.forecast.turn import Move, stopped_by
from ...model.kinds.pods import Pod
from ...model.programs.program import Program
from ...model.state import what_if
from ...model.state.cluster import ClusterState
from ...problem import OK, UNFINISHED, Problem
from ...terminal import Terminal, steps
from . import (
    environment,
    guest_option,
    lost_tolerations,
    mount_removal,
    node_choice,
    node_keyboards,
    preflight,
    remarks,
    reserving,
    screen_choice,
    workload_patch,
)
from .changes import creations, workload_changes
from .goal import Goal
from .options import Options


def give(
    kubectl: Kubectl,
    terminal: Terminal,
    now: ClusterState,
    program: Program,
    goal: Goal,
    options: Options,
) -> int:
    """Print the changes that give a workload its controllers, make them, and wait for the new pod.

    With --dry-run, the changes are only printed. The user must agree before a mount is removed,
    before the node loses a keyboard, and before a game loses a guest. Raises Problem if the
    controllers are not available (unless --force is given), or if the new pod does not start with
    them. Returns the exit status.
    """
    item = goal.item
    workload = program.workload
    now = what_if.without_sharing(now, [known.name for known in goal.of_node])
    removed = mount_removal.removable(
        item, goal.collisions, force=options.force, is_requested=options.remove_mounts
    )
    paths = [collision.path for collision in removed]
    change = _patch(kubectl, now, program, goal, removed)
    restarts = "template" in change.get("spec", {})
    found = preflight.forecast_with(now, program, goal.template)
    node, about_nodes = _choose_node(terminal, now, found, options) if restarts else ("", ())
    change = workload_patch.merged(change, node_choice.keeping(now, node))
    place = what_if.on_node(now, node) if node else now
    screens = screen_choice.choose(kubectl, terminal, place, found, options)
    found = preflight.forecast_with(what_if.with_screens(place, screens), program, goal.template)
    phrases = (
        f"remove {' and '.join(paths)} from its mounts" if paths else "",
        *environment.phrases(item, goal.variables),
        f"keep it on node {node}" if node else "",
    )
    own_steps = [
        *creations(kubectl, now, program, goal.template, options.selection.device_class),
        *lost_tolerations.renewal(kubectl, now, goal.template),
        *workload_changes(
            kubectl, now, item, change, *phrases, of_claims=f"give it {Selection.of(goal.template)}"
        ),
        *screen_choice.steps_for(kubectl, now, screens),
    ]
    handovers = reserving.plan(now, found, restarts=restarts)
    to_reserve = reserving.steps_for(kubectl, terminal, handovers)
    # The node keeps its keyboard if an earlier step fails.
    last_steps = [
        *node_keyboards.steps_to_take(kubectl, goal.of_node, workload.namespace),
        *reserving.steps_to_release(kubectl, terminal, now, program, goal.template.devices),
        *page_rights.steps_to_grant(kubectl, workload),
    ]
    gets = found.alone.controllers if restarts and program.replicas else ()
    lost = list(lost_guests(now, workload, gets, goal.template))
    notes = [
        *remarks.notes(now, program, goal, found.best.controllers),
        *map(str, lost),
        *about_nodes,
        *remarks.notes_on_mounts(goal, removed),
    ]
    steps.show(terminal, [*own_steps, *to_reserve, *last_steps], notes)
    before: Sequence[Move] = ()
    if own_steps and not options.force:
        before = preflight.check(
            kubectl, terminal, now, found, restarts=restarts, may_ask=not options.dry_run
        )
    if options.dry_run:
        terminal.say(steps.DRY_RUN)
    else:
        is_stopped = workload in stopped_by(before)
        _confirm(kubectl, terminal, goal, paths, [] if is_stopped else lost, options)
        turns.run(kubectl, terminal, now, before)
        steps.run([*own_steps, *([] if is_stopped else to_reserve), *last_steps])
        old_pods = program.pods if restarts else ()
        if is_stopped or not program.replicas:
            text = f"The next pod of {workload} gets the controllers. To start it, run:"
            terminal.say(f"{text}\n    {workload.switch}")
        else:
            _follow(kubectl, terminal, goal, paths, old_pods, options.timeout)
    for warning in remarks.warnings(now, program, goal, removed):
        terminal.finding(warning)
    return OK


def _patch(
    kubectl: Kubectl, now: ClusterState, program: Program, goal: Goal, removed: Sequence[Collision]
) -> Object:
    """Return the patch for the workload, which also replaces pods that have lost tolerations."""
    change = workload_patch.merged(
        goal.patch_for(goal.item),
        mount_removal.removing(goal.item, removed),
        environment.patch(goal.item, goal.variables),
    )
    restarts = "template" in change.get("spec", {})
    if not restarts and lost_tolerations.needs_restart(kubectl, now, program):
        return workload_patch.merged(change, workload_patch.restarting())
    return change


def _choose_node(
    terminal: Terminal, now: ClusterState, found: Forecast, options: Options
) -> tuple[str, Sequence[str]]:
    """Offer to keep a workload on one node, if the scheduler could move it to another room.

    Returns the node if the user agrees, and the notes for a user who cannot be asked.
    """
    node = node_choice.node_to_offer(found)
    if not node:
        return "", ()
    if options.dry_run or options.force or not terminal.interactive:
        return "", node_choice.advice(now, found, node)
    return node if node_choice.ask(terminal, found, node) else "", ()


def _confirm(
    kubectl: Kubectl,
    terminal: Terminal,
    goal: Goal,
    paths: Sequence[str],
    lost: Sequence[LostGuest],
    options: Options,
) -> None:
    """Ask before guests, mounts or the node's keyboards are lost. Raises Problem after a no."""
    if not options.force:
        guest_option.confirm_loss(terminal, lost)
    if paths and not options.remove_mounts:
        instead = f"To remove {' and '.join(paths)}, add --remove-mounts."
        if not terminal.confirm(f"Remove {' and '.join(paths)} from its mounts?", instead):
            raise Problem("Nothing was changed.", UNFINISHED)
    node_keyboards.confirm(kubectl, terminal, goal.of_node)


def _follow(
    kubectl: Kubectl,
    terminal: Terminal,
    goal: Goal,
    removed: list[str],
    old_pods: Sequence[Pod],
    timeout: int,
) -> None:
    """Wait until a new pod of the changed workload runs with its controllers, or raise Problem.

    `removed` are the paths of the mounts that the new pod lacks.
    """
    workload = goal.item.workload
    if goal.item.is_paused or not timeout:
        terminal.say(f"The next pod of {workload} gets the controllers.")
        return
    names = goal.template.name, goal.container.name
    old = {pod.metadata.uid for pod in old_pods}

    def is_new(pod: Pod) -> bool:
        return pod.metadata.uid not in old and rollout.has_template(*names, removed, pod)

    if not rollout.follow(kubectl, terminal, workload, is_new, timeout):
        text = "It has not started with its controllers. The change stays; this takes it back:"
        raise Problem(f"{text}\n    {workload.use} --undo", UNFINISHED)
