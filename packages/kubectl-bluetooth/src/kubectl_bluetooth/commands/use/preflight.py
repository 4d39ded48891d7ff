"""The checks with which `use` avoids stopping a program whose next pod could not start."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from ...cluster import turns
from ...cluster.kubectl import Kubectl
from ...cluster.taints import has_taints
from ...model.claims import single_claim
from ...model.diagnosis.waiting import in_use
from ...model.finding import Finding
from ...model.forecast.forecast import Forecast
from ...model.forecast.handover import forecast_with_handover
from ...model.forecast.safety import volume_loss
from ...model.forecast.turn import (
    Move,
    Stop,
    Wait,
    notes_on_tools,
    stopped_by,
    to_play,
    to_stop_rivals,
)
from ...model.kinds.claims import DeviceClass, Template
from ...model.programs.program import Program, allocated_to, program_of
from ...model.programs.replacement import holdup
from ...model.state.cluster import ClusterState
from ...model.text import readable
from ...model.workloads import Workload
from ...problem import UNFINISHED, Problem
from ...terminal import Terminal

_REFUSAL = "Nothing was changed. To let its pod wait, add --force."
_TAKE_TURNS = "The workloads can take turns, with the command switch."
_NO_TAINTS = (
    "--end-after needs device taints, which this cluster ignores. Kubernetes has them since 1.36,"
    " and 1.35 can switch them on: docs/start/install.md. Nothing was changed."
)


def forecast_with(now: ClusterState, program: Program, template: Template) -> Forecast:
    """Forecast the next start of a workload with a claim from `template`."""
    default = DeviceClass.parse(single_claim.device_class())
    classes = {default.name: default, **now.classes}
    return forecast_with_handover(replace(now, classes=classes), program, template.devices)


def check(
    kubectl: Kubectl,
    terminal: Terminal,
    now: ClusterState,
    found: Forecast,
    *,
    restarts: bool,
    may_ask: bool,
) -> Sequence[Move]:
    """Return the steps that have to precede the change of a workload, or raise Problem.

    If several workloads run on its screen, the user is asked to stop all but one. If other
    workloads wait for its controllers, and the change `restarts` it, the user is asked to stop
    these.
    """
    program = found.program
    may_ask = may_ask and terminal.interactive
    if found.obstacle is not None:
        is_running = any(pod.phase == "Running" for pod in program.pods)
        text = f"Its next pod would not start. {found.obstacle.text}"
        raise _refusal(replace(found.obstacle, text=text) if is_running else found.obstacle)
    if restarts and program.item is not None and program.item.strategy.partition:
        held = holdup(program.item, program.pods)
        if program.replicas and held is not None:
            raise _refusal(held.finding)
    if found.doubt:
        terminal.say(found.doubt)
    stops = _stops_on_screen(kubectl, terminal, now, found) if may_ask else []
    if program.workload not in stopped_by(stops):
        if not found.doubt and (found.needs_holders or found.lacks_controller_that_is_on):
            _check_holders(kubectl, terminal, now, found)
        if program.replicas and found.neighbours and not may_ask:
            terminal.say(both_run(program.workload, found.neighbours))
        if restarts and program.replicas:
            rivals = [rival for rival in found.alone.rivals if rival not in stopped_by(stops)]
            found = replace(found, alone=replace(found.alone, rivals=rivals))
            return [*stops, *_stopping_rivals(kubectl, terminal, now, found, may_ask=may_ask)]
    return stops


def both_run(workload: Workload, others: Sequence[Workload]) -> str:
    """Return the message for a user who could not be asked which workload keeps the screen."""
    names = " and ".join(map(str, others))
    advice = f"To close the others, run:\n    {workload.switch}"
    return f"It runs on one screen with {names}. {advice}"


def _stops_on_screen(
    kubectl: Kubectl, terminal: Terminal, now: ClusterState, found: Forecast
) -> list[Move]:
    """Return the steps that leave one workload running on the screen, or raise Problem.

    A neighbour that plays goes on, because `use` usually restarts its own workload anyway.
    """
    own = [found.program.workload] if found.program.replicas else []
    playing = [other for other in found.neighbours if allocated_to(now, program_of(now, other))]
    running = list(dict.fromkeys((*playing, *own, *found.neighbours)))
    stops: list[Move] = []
    for workload in running[1:]:
        if turns.why_not_stop(kubectl, now, workload):
            terminal.say(turns.left_running(kubectl, now, workload))
        else:
            why = f"because {running[0]} runs on the same screen"
            stops.append(Stop(workload, now.workloads[workload].replicas, why))
    for text in (*(f"{stop}." for stop in stops), *notes_on_tools(now, stopped_by(stops))):
        terminal.say(text)
    if stops and not terminal.confirm(turns.QUESTION, ""):
        raise Problem("Nothing was changed.", UNFINISHED)
    if stops and running[0] in own:
        stops.append(Wait(stopped_by(stops)))  # a waiting pod would take its controllers
    return stops


def _check_holders(
    kubectl: Kubectl, terminal: Terminal, now: ClusterState, found: Forecast
) -> None:
    """Say which workloads have the controllers, and raise Problem if a pod would wait for them."""
    workload = found.program.workload
    turn = to_play(now, found, spared=now.workloads)
    if loss := volume_loss(now, [workload, *stopped_by(turn.moves)]):
        text = f"{in_use(found)} {loss.text}"
        if found.needs_holders:
            raise _refusal(replace(loss, text=text))
        terminal.say(readable(text))
        terminal.say(f"    {loss.command}")
        return
    if refused := turns.refusal(kubectl, now, turn):
        if found.needs_holders:
            text = f"{in_use(found)} {refused.finding.text}"
            raise _refusal(replace(refused.finding, text=text))
        return
    terminal.say(readable(in_use(found)))
    if not found.program.replicas:
        for note in notes_on_tools(now, [workload]):
            terminal.say(note)
    elif found.needs_holders:
        text = f"{_TAKE_TURNS} For that, stop this one, and then repeat your command:"
        raise _refusal(Finding("problem", text, f"kubectl scale {workload.arguments} --replicas=0"))
    else:
        off = " and ".join(map(str, found.alone.controllers))
        terminal.say(readable(f"It gets only what is off: {off}. {_TAKE_TURNS}"))


def _stopping_rivals(
    kubectl: Kubectl, terminal: Terminal, now: ClusterState, found: Forecast, *, may_ask: bool
) -> Sequence[Move]:
    """Return the steps that stop the waiting workloads if the user agrees, or raise Problem."""
    turn = to_stop_rivals(now, found)
    risk = "Its restart could cost it its controllers."
    if loss := volume_loss(now, stopped_by(turn.moves)):
        raise _refusal(replace(loss, text=f"{risk} {loss.text}"))
    if reason := turns.why_not(kubectl, now, turn):
        raise _refusal(Finding("problem", f"{risk} {reason}"))
    if not turn.stopped_others:
        return []
    names = " and ".join(map(str, turn.stopped_others))
    text = f"{names} would take its controllers during the restart."
    if not may_ask:
        text += " To prevent that, run this first:"
        raise _refusal(Finding("problem", text, turn.workload.switch))
    if not terminal.confirm(f"{text} Stop {names}?", ""):
        raise Problem(_REFUSAL, UNFINISHED)
    for note in notes_on_tools(now, turn.stopped_others):
        terminal.say(note)
    return turn.moves


def _refusal(cause: Finding) -> Problem:
    lines = (readable(cause.text), cause.command and f"    {cause.command}", _REFUSAL)
    return Problem("\n".join(filter(None, lines)), UNFINISHED)


def refuse_without_taints(kubectl: Kubectl, namespace: str) -> None:
    """Raise Problem if the cluster would never evict a pod whose toleration has run out."""
    if has_taints(kubectl, namespace) is False:
        raise Problem(_NO_TAINTS, UNFINISHED)
