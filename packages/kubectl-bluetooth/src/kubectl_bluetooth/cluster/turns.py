"""Carries out the steps of `model.forecast.turn` with kubectl, for every command."""

from __future__ import annotations

import json
import time
from collections.abc import Callable, Sequence

from ..model.forecast.turn import (
    Move,
    Reserve,
    Restart,
    Start,
    Stop,
    Turn,
    Wait,
    revived,
    still_busy,
    stopped_by,
)
from ..model.managers import owner_of
from ..model.programs import REPLICAS
from ..model.snapshot import Snapshot, annotations_of
from ..model.text import readable
from ..model.volumes import volume_loss
from ..model.workloads import Workload
from ..problem import UNFINISHED, Problem
from ..terminal import Terminal
from . import read_cluster, reservations, rollout
from .kubectl import Kubectl, KubectlError, Object

# The shortest time for which a command waits until the pods of the stopped workloads have ended.
_STOP_TIMEOUT = 120  # seconds


def data_loss(now: Snapshot, moves: Sequence[Move]) -> str:
    """Return why the steps would delete volumes, and the remedy; empty if they would not.

    No option and no answer overrides this.
    """
    loss = volume_loss(now, stopped_by(moves))
    return f"{loss.text}\n    {loss.command}" if loss else ""


def objection(kubectl: Kubectl, now: Snapshot, turn: Turn) -> str:
    """Return why the steps would not give the workload its controllers, or an empty string.

    A waiting workload that cannot be stopped would take them, or an owner or an autoscaler would
    undo a step.
    """
    for rival in turn.unstoppable:
        return (
            f"{rival} waits for its controllers, and would take them first. Only a Deployment or a"
            " StatefulSet can be stopped for it, so end that workload yourself."
        )
    for workload in turn.scaled:
        item = now.workloads[workload]
        if tool := owner_of(item) or _autoscaler_of(kubectl, item):
            return (
                f"The replicas of {workload} are set by {tool}, which would undo a switch. Change"
                " them there."
            )
    return ""


def try_rights(kubectl: Kubectl, now: Snapshot, turn: Turn) -> None:
    """Raise KubectlError unless the user may carry out all steps.

    Otherwise one program could be stopped although the other cannot be started.
    """
    for workload in turn.scaled:
        _scale(kubectl, workload, now.workloads[workload]["spec"]["replicas"], "--dry-run=server")
    if Restart(turn.workload) in turn.moves:
        _patch(kubectl, turn.workload, {}, "--dry-run=server")


def why_not(kubectl: Kubectl, now: Snapshot, turn: Turn) -> str:
    """Return the `data_loss`, the `objection` or a right that the user lacks; empty if none."""
    if loss := data_loss(now, turn.moves):
        return loss
    try:
        try_rights(kubectl, now, turn)
        return objection(kubectl, now, turn)
    except KubectlError as error:
        return str(error)


def also_stopped(*turns: Turn) -> str:
    """Return a sentence for a question that names the waiting workloads which the steps stop.

    It begins with a space, and is empty if there are none.
    """
    others = dict.fromkeys(str(other) for turn in turns for other in turn.stopped_others)
    if not others:
        return ""
    return f" That also stops {' and '.join(others)}, which would take its controllers first."


def run(
    kubectl: Kubectl, terminal: Terminal, now: Snapshot, moves: Sequence[Move], timeout: int = 0
) -> Callable[[Object], bool]:
    """Carry out the steps, and return the function that tells new pods from the replaced pods.

    Raises Problem if a step would delete volumes or a workload does not end, and KubectlError.
    """
    if loss := data_loss(now, moves):
        raise Problem(loss, UNFINISHED)
    replaced: set[str] = set()
    for move in moves:
        match move:
            case Stop(workload, replicas):
                _remember(kubectl, terminal, now, workload, replicas)
                _scale(kubectl, workload, 0)
            case Reserve():
                reservations.write(kubectl, move)
            case Wait():
                _wait(kubectl, terminal, move, max(timeout, _STOP_TIMEOUT))
            case Start(workload, replicas):
                _scale(kubectl, workload, replicas)
            case Restart(workload):
                own = (pod for pod in now.pods.values() if Workload.of(pod) == workload)
                replaced |= {pod["metadata"]["uid"] for pod in own}
                place = _in_namespace_of(kubectl, workload)
                place.run("rollout", "restart", f"{workload.kind}/{workload.name}")
    return lambda pod: pod["metadata"]["uid"] not in replaced


def _remember(
    kubectl: Kubectl, terminal: Terminal, now: Snapshot, workload: Workload, replicas: int
) -> None:
    """Record on a workload how many replicas its next start has to get, unless that is one."""
    value = str(replicas) if replicas > 1 else None
    if annotations_of(now.workloads[workload]).get(REPLICAS) == value:
        return
    try:
        _patch(kubectl, workload, {"metadata": {"annotations": {REPLICAS: value}}})
    except KubectlError as error:
        if error.reason != "Forbidden":
            raise
        terminal.say(
            f"{workload} has {replicas} replicas. You may not record that number on it, so set it"
            " again with kubectl scale after its next start."
        )


def _wait(kubectl: Kubectl, terminal: Terminal, wait: Wait, timeout: int) -> None:
    """Wait until the stopped workloads have released their controllers, or raise Problem."""
    end = time.monotonic() + timeout
    namespaces = [workload.namespace for workload in wait.stopped] or [kubectl.namespace]
    is_first_look = True
    said = set()
    while True:
        now = read_cluster.read(kubectl, namespaces[-1])
        for workload in revived(now, wait):
            raise Problem(f"Something has started {workload} again.", UNFINISHED)
        cause = readable(next(still_busy(now, wait), ""))
        if not cause:
            return
        if time.monotonic() >= end:
            raise Problem(f"{cause}, so nothing was started.", UNFINISHED)
        # Most programs end at once, and need no message.
        if not is_first_look and cause not in said:
            terminal.say(f"{cause} yet.")
            said.add(cause)
        is_first_look = False
        terminal.wait()
        time.sleep(rollout.INTERVAL)


def _autoscaler_of(kubectl: Kubectl, item: Object) -> str:
    """Name the autoscaler of a workload; empty if it has none, or the user may not list them."""
    try:
        place = _in_namespace_of(kubectl, Workload.of(item))
        autoscalers = place.items("horizontalpodautoscalers.autoscaling")
    except KubectlError as error:
        if error.reason != "Forbidden":
            raise
        return ""
    for autoscaler in autoscalers:
        target = autoscaler["spec"]["scaleTargetRef"]
        if (target["kind"], target["name"]) == (item["kind"], item["metadata"]["name"]):
            return f"the HorizontalPodAutoscaler {autoscaler['metadata']['name']}"
    return ""


def _scale(kubectl: Kubectl, workload: Workload, replicas: int, *more: str) -> None:
    place = _in_namespace_of(kubectl, workload)
    place.run("scale", _resource(workload), f"--replicas={replicas}", *more)


def _patch(kubectl: Kubectl, workload: Workload, patch: Object, *more: str) -> None:
    place = _in_namespace_of(kubectl, workload)
    place.run("patch", _resource(workload), f"--patch={json.dumps(patch)}", *more)


def _resource(workload: Workload) -> str:
    return f"{workload.kind}s.apps/{workload.name}"


def _in_namespace_of(kubectl: Kubectl, workload: Workload) -> Kubectl:
    return kubectl.without_namespace().with_namespace(workload.namespace)
