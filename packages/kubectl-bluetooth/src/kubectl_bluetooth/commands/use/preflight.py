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
from ...model.forecast.turn import Move, Stop, notes_on_tools, stopped_by, to_play, to_stop_rivals
from ...model.kinds.claims import DeviceClass, Template
from ...model.programs import Program
from ...model.replacement import holdup
from ...model.snapshot import Snapshot
from ...model.text import readable
from ...model.volumes import volume_loss
from ...problem import UNFINISHED, Problem
from ...terminal import Terminal

_REFUSAL = "Nothing was changed. To let its pod wait, add --force."
_TAKE_TURNS = "The workloads can take turns, with the command switch."
_NO_TAINTS = (
    "--end-after needs device taints, which this cluster ignores. Kubernetes has them since 1.36,"
    " and 1.35 can switch them on: docs/start/install.md. Nothing was changed."
)


def forecast_with(now: Snapshot, program: Program, template: Template) -> Forecast:
    """Forecast the next start of a workload with a claim from `template`."""
    default = DeviceClass.parse(single_claim.device_class())
    classes = {default.name: default, **now.classes}
    return forecast_with_handover(replace(now, classes=classes), program, template.devices)


def check(
    kubectl: Kubectl,
    terminal: Terminal,
    now: Snapshot,
    found: Forecast,
    *,
    restarts: bool,
    may_ask: bool,
) -> Sequence[Move]:
    """Return the steps that have to precede the change of a workload, or raise Problem.

    If other workloads have the controllers, the user is offered a workload without replicas, which
    `kubectl bluetooth switch` starts. If other workloads wait for them, and the change `restarts`
    the workload, the user is asked to stop these.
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
    is_in_need = not found.doubt and (found.needs_holders or found.lacks_controller_that_is_on)
    if found.doubt:
        terminal.say(found.doubt)
    if is_in_need and _takes_turns(kubectl, terminal, now, found, may_ask=may_ask):
        for note in notes_on_tools(now, [program.workload]):
            terminal.say(note)
        stop = Stop(program.workload, program.replicas, "so that it can take turns")
        return [stop] if program.replicas else []
    if restarts and program.replicas:
        return _stopping_rivals(kubectl, terminal, now, found, may_ask=may_ask)
    return []


def _takes_turns(
    kubectl: Kubectl, terminal: Terminal, now: Snapshot, found: Forecast, *, may_ask: bool
) -> bool:
    """Return whether a workload is to take turns with the workloads that have its controllers.

    Raises Problem if it is not, and could not start without these controllers.
    """
    workload = found.program.workload
    turn = to_play(now, found, spared=now.workloads)
    if loss := volume_loss(now, [workload, *stopped_by(turn.moves)]):
        text = f"{in_use(found)} {loss.text}"
        if found.needs_holders:
            raise _refusal(replace(loss, text=text))
        terminal.say(readable(text))
        terminal.say(f"    {loss.command}")
        return False
    if refused := turns.refusal(kubectl, now, turn):
        if found.needs_holders:
            text = f"{in_use(found)} {refused.finding.text}"
            raise _refusal(replace(refused.finding, text=text))
        return False
    terminal.say(readable(in_use(found)))
    if not found.program.replicas:
        return True
    if not found.needs_holders:
        off = " and ".join(map(str, found.alone.controllers))
        terminal.say(readable(f"It gets only what is off: {off}. {_TAKE_TURNS}"))
        question = f"Stop {workload} instead, and set it up with zero replicas?"
        return may_ask and terminal.confirm(question, "")
    if not may_ask:
        text = f"{_TAKE_TURNS} For that, stop this one, and then repeat your command:"
        raise _refusal(Finding("problem", text, f"kubectl scale {workload.arguments} --replicas=0"))
    terminal.say(_TAKE_TURNS)
    if not terminal.confirm(f"Stop {workload}, and set it up with zero replicas?", ""):
        raise Problem(_REFUSAL, UNFINISHED)
    return True


def _stopping_rivals(
    kubectl: Kubectl, terminal: Terminal, now: Snapshot, found: Forecast, *, may_ask: bool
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
