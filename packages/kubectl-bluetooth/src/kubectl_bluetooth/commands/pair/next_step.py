"""Tells the user, after `pair` has paired an input device, how to give it to a workload."""

from __future__ import annotations

import shlex
import time
from collections.abc import Sequence

from ...cluster import read_cluster, rollout, turns
from ...cluster.kubectl import Kubectl, KubectlError
from ...cluster.lookup import find
from ...model.claims import selection_change
from ...model.devices.ownership import about_node_keyboard
from ...model.devices.participation import Role, part_of
from ...model.diagnosis.checks import ENDS_PROGRAM, use_again, with_loss
from ...model.finding import Finding
from ...model.forecast.forecast import Forecast, forecast
from ...model.forecast.guests import is_undecided, template_with_guests, would_keep_room
from ...model.forecast.matching import wants
from ...model.forecast.turn import Turn, advice, notes, to_restart
from ...model.kinds.peripherals import Peripheral
from ...model.programs.program import Program, allocated_to, program_of, programs
from ...model.state import what_if
from ...model.state.cluster import ClusterState, Controller
from ...model.text import readable
from ...problem import OK, UNFINISHED, Problem
from ...terminal import Terminal

# The operator learns the kind of a device when its input nodes appear, just after the pairing.
_KIND_KNOWN_WITHIN = 20.0  # seconds
# The operator reports InputNodeMissing after 10 seconds, and ends the connection after at most 45.
_LATE_NODES_WITHIN = 60.0  # seconds
# The operator decides about a guest at once, and updates its ResourceSlice within 10 seconds.
_LOAN_WITHIN = 10.0  # seconds
_INTERVAL = 1.0  # seconds
_RESTART_TIMEOUT = 120  # seconds
_KIND_UNKNOWN = (
    "It is not known yet what kind of device this is. Press a button on it, and then run"
    ' "kubectl bluetooth doctor", which says how a program gets it.'
)


def wait_for_inputs(kubectl: Kubectl, paired: Peripheral) -> Peripheral:
    """Poll a newly paired device until its input classes, such as joystick, are known. Return it.

    The wait ends early if the device is not connected. Raises Problem if the operator knows a
    fault, or if the input nodes that it has missed do not appear. The condition Stable alone does
    not end the wait, because it can be left over from an earlier pairing.
    """
    start = time.monotonic()
    was_missing = False
    while not paired.inputs and paired.connected.status == "True":
        is_missing = paired.ready.reason == "InputNodeMissing"
        was_missing |= is_missing
        if is_missing and paired.stable.reason == "DriverFailed":
            break
        if time.monotonic() >= start + (_LATE_NODES_WITHIN if was_missing else _KIND_KNOWN_WITHIN):
            break
        time.sleep(_INTERVAL)
        paired = find(kubectl, paired.name)
    if not paired.inputs and paired.stable.status == "False":
        failure = f"{paired.label} is paired, but does not work. {paired.stable.message}"
        raise Problem(failure, UNFINISHED)
    if not paired.inputs and was_missing:
        raise Problem(
            f"{paired.label} is paired, but has no device file yet. Press a button on it, and run"
            ' "kubectl bluetooth list" to see whether it is ready.',
            UNFINISHED,
        )
    return paired


def wait_for_loan(kubectl: Kubectl, paired: Peripheral) -> Peripheral:
    """Poll a new device for a few seconds, while the operator decides about its loan. Return it."""
    end = time.monotonic() + _LOAN_WITHIN
    while part_of(paired).role is Role.PENDING and time.monotonic() < end:
        time.sleep(_INTERVAL)
        paired = find(kubectl, paired.name)
    return paired


def _read_when_settled(kubectl: Kubectl, terminal: Terminal, paired: Peripheral) -> ClusterState:
    """Read the cluster, for a few seconds if it lacks the kind or the loan of a new device."""
    end = time.monotonic() + _LOAN_WITHIN
    while True:
        cluster = read_cluster.read_if_used(kubectl)
        known = cluster.peripherals.get(paired.name, paired)
        is_settled = not (_is_slice_behind(cluster, known) or is_undecided(cluster, known))
        if is_settled or time.monotonic() >= end:
            return cluster
        terminal.wait()
        time.sleep(_INTERVAL)


def _is_slice_behind(cluster: ClusterState, known: Peripheral) -> bool:
    """Return whether the ResourceSlice, from which forecasts are made, lacks a device's kind."""
    if not (cluster.slices and known.input_kind):
        return False
    controller = cluster.controller(known.name)
    listed = controller.attributes.get("inputKind") if controller else ""
    return listed not in (known.input_kind, "unavailable")


def suggest_next_step(
    kubectl: Kubectl, terminal: Terminal, paired: Peripheral, *, may_ask: bool
) -> int:
    """Tell the user how a workload gets a newly paired device. Return the exit status.

    A gamepad that joins a running game as a guest needs nothing else. If a running workload would
    take the device only at its next start and `may_ask` is set, the function offers to restart that
    workload. Otherwise it prints the commands to run, or the workload that already uses the device.
    """
    if paired.belongs_to_node:
        terminal.say(about_node_keyboard(paired))
        return OK
    cluster = _read_when_settled(kubectl, terminal, paired)
    paired = cluster.peripherals.get(paired.name, paired)
    part = part_of(paired)
    controller = cluster.controller(paired.name)
    if controller is not None and controller.claim:
        users = [
            program for program in programs(cluster) if controller in allocated_to(cluster, program)
        ]
        terminal.say(f"It belongs to {users[0].workload if users else controller.claim}.")
        if part.joins_by_press:
            terminal.say(part.sentence())
        return OK
    if not _is_kind_known(paired) or _is_slice_behind(cluster, paired):
        terminal.say(_KIND_UNKNOWN)
        return OK
    for line in part.lines():
        terminal.say(line)
    if part.role is Role.PENDING:
        terminal.say('"kubectl bluetooth list" shows the result in a moment.')
    if part.needs_no_restart:
        return OK
    with_room = _with_room_for(cluster, paired)
    _explain_restarts(terminal, cluster, paired, [found.program for found in with_room])
    for found in with_room:
        workload = found.program.workload
        turn = to_restart(cluster, found)
        if may_ask and _agrees(kubectl, terminal, cluster, turn):
            return _restart(kubectl, terminal, cluster, turn, paired)
        terminal.say(f"{workload} takes it at a restart. {ENDS_PROGRAM}")
        terminal.say(f"    {advice(cluster, found)}")
    if not with_room:
        _suggest_use(kubectl, terminal, cluster, paired, controller)
    return OK


def _with_room_for(cluster: ClusterState, paired: Peripheral) -> list[Forecast]:
    """Forecast the running workloads that a restart would give a new device, once it is on."""
    cluster = what_if.with_connected(cluster, paired.name)
    running = (
        forecast(cluster, program)
        for program in programs(cluster)
        if program.replicas and allocated_to(cluster, program)
    )
    return [found for found in running if found.is_helped_by_restart(paired.name)]


def _explain_restarts(
    terminal: Terminal, cluster: ClusterState, paired: Peripheral, games: Sequence[Program]
) -> None:
    """Say why some games need a restart for a new gamepad, and how they avoid the next restart."""
    if not paired.is_gamepad:
        return
    for game in games:
        if template_with_guests(cluster, game) is None:
            terminal.say(f"{game.workload} takes no guests, so only a restart lets it join.")
    roomy = (game for game in games if would_keep_room(game, part_of(paired)))
    if (first := next(roomy, None)) is not None:
        terminal.say("This restarts the game once, and lets later gamepads join while it runs:")
        terminal.say(f"    {use_again(first, '--keep-room')}")


def _agrees(kubectl: Kubectl, terminal: Terminal, now: ClusterState, turn: Turn) -> bool:
    """Ask whether to restart a workload, unless the restart would fail or lose its controllers."""
    if reason := turns.why_not(kubectl, now, turn):
        terminal.say(f"{turn.workload} has room for it, but is not restarted: {reason}")
        return False
    for note in notes(now, turn):
        terminal.say(readable(note))
    question = f"{turn.workload} has room for it. Restart it now? What is not saved is lost."
    return terminal.confirm(question + turns.also_stopped(turn), "")


def commands_for(paired: Peripheral, namespace: str) -> tuple[list[str], list[str]]:
    """Return two lists of instructions: how to give a device to a Deployment, and to one pod."""
    namespace = paired.reserved_for or namespace
    place = f" -n {shlex.quote(namespace)}" if namespace else ""
    device = shlex.quote(paired.argument)
    selection = "--players 4" if paired.is_gamepad else device
    for_deployment = [
        "To give it to a Deployment, run this with its name:",
        f"kubectl bluetooth use deployment/NAME {selection}{place}",
    ]
    return for_deployment if _is_kind_known(paired) else [_KIND_UNKNOWN], [
        *([about_node_keyboard(paired)] if paired.belongs_to_node else []),
        "To create the claim for a single pod, run:",
        f"kubectl bluetooth claim {device}{place} | kubectl apply -f -",
    ]


def _is_kind_known(paired: Peripheral) -> bool:
    return bool(paired.inputs or paired.input_kind)


def _suggest_use(
    kubectl: Kubectl,
    terminal: Terminal,
    cluster: ClusterState,
    paired: Peripheral,
    controller: Controller | None,
) -> None:
    """Print the commands that add a device to a workload without taking its other devices away."""
    for program in programs(cluster):
        if not (program.templates and program.item and controller):
            continue
        if wants(cluster, program, controller) and (found := _obstacle_to(cluster, program)):
            terminal.say(f"{program.workload} cannot start with it. {readable(found.text)}")
            if found.command:
                terminal.say(f"    {found.command}")
            continue
        if wants(cluster, program, controller) and not allocated_to(cluster, program):
            terminal.say(f"{program.workload} takes it when its pod starts.")
            continue
        if both := selection_change.with_controller(cluster, program, paired):
            text = f"To add it to {program.workload}, run this command:"
            found = with_loss(program, Finding("ok", text, both.command(program.workload)))
            for line in (found.text, found.command, *selection_change.about_named(cluster, both)):
                terminal.say(line)
    for_deployment, _ = commands_for(paired, kubectl.namespace)
    for line in for_deployment:
        terminal.say(line)


def _obstacle_to(cluster: ClusterState, program: Program) -> Finding | None:
    """Return why the next pod of a workload could not start even if all controllers were on."""
    return forecast(what_if.switched_on(cluster), program).obstacle


def _restart(
    kubectl: Kubectl, terminal: Terminal, now: ClusterState, turn: Turn, paired: Peripheral
) -> int:
    """Restart a workload, and check that it has taken the new device. Return the exit status."""
    workload = turn.workload
    try:
        is_new = turns.run(kubectl, terminal, now, turn.moves)
    except (KubectlError, Problem) as error:
        terminal.say(f"The device is paired, but {workload} was not restarted: {error}")
        return UNFINISHED
    if not rollout.follow(kubectl, terminal, workload, is_new, _RESTART_TIMEOUT):
        return UNFINISHED
    cluster = read_cluster.read(kubectl, workload.namespace)
    if all(
        controller.name != paired.name
        for controller in allocated_to(cluster, program_of(cluster, workload))
    ):
        terminal.say(
            f"The new pod did not get {paired.label}. Keep the device switched on, and restart"
            f" {workload} again."
        )
        return UNFINISHED
    return OK
