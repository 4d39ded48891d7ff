"""Carries out the steps of `model.forecast.turn` with kubectl, for every command."""

from __future__ import annotations

import json
import time
from collections.abc import Callable, Sequence
from functools import partial

from ..model.forecast import turn as steps
from ..model.forecast.forecast import Forecast, Outcome
from ..model.forecast.safety import Refusal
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
from ..model.kinds.autoscalers import Autoscaler
from ..model.kinds.pods import Pod
from ..model.kinds.workloads import WorkloadObject
from ..model.programs.managers import options_to_last
from ..model.programs.program import REPLICAS
from ..model.state.cluster import ClusterState
from ..model.text import readable
from ..model.workloads import Workload
from ..problem import UNFINISHED, Problem
from ..terminal import Terminal
from . import refresh, reservations, rollout
from .kubectl import Kubectl, KubectlError, Object
from .outage import outlast

# The shortest time for which a command waits until the pods of the stopped workloads have ended.
_STOP_TIMEOUT = 120  # seconds
QUESTION = "Continue? What is not saved is lost."


def refusal(kubectl: Kubectl, now: ClusterState, turn: Turn) -> Refusal | None:
    """Return why a turn is not safe or would not last, counting the autoscalers too, or None."""
    namespaces = dict.fromkeys(workload.namespace for workload in turn.scaled)
    autoscalers = [item for namespace in namespaces for item in _autoscalers(kubectl, namespace)]
    return steps.refusal(now, turn, autoscalers)


def to_play(kubectl: Kubectl, now: ClusterState, found: Forecast) -> Turn:
    """Return the steps that let a workload play, with the sleeping controllers that can be had.

    A workload that is not needed for the start goes on running if the user may not stop it, or if
    an autoscaler would start it again.
    """
    needed = stopped_by(steps.to_play(now, found, spared=now.workloads).moves)
    spared: set[Workload] = set()
    while True:
        turn = steps.to_play(now, found, spared=spared)
        further = (workload for workload in stopped_by(turn.moves) if workload not in needed)
        refused = {workload for workload in further if why_not_stop(kubectl, now, workload)}
        if not refused:
            return turn
        spared |= refused


def try_rights(kubectl: Kubectl, now: ClusterState, turn: Turn) -> None:
    """Raise KubectlError unless the user may carry out all steps.

    Otherwise one program could be stopped although the other cannot be started.
    """
    for workload in turn.scaled:
        _scale(kubectl, workload, now.workloads[workload].replicas, "--dry-run=server")
    if Restart(turn.workload) in turn.moves:
        _patch(kubectl, turn.workload, {}, "--dry-run=server")


def why_not(kubectl: Kubectl, now: ClusterState, turn: Turn) -> str:
    """Return the `refusal`, or else a right that the user lacks; empty if there is neither."""
    try:
        if found := refusal(kubectl, now, turn):
            return str(found)
        try_rights(kubectl, now, turn)
        return ""
    except KubectlError as error:
        return str(error)


def why_not_stop(kubectl: Kubectl, now: ClusterState, workload: Workload) -> str:
    """Return why the user cannot stop a workload safely; empty if nothing speaks against it."""
    stop = Stop(workload, now.workloads[workload].replicas, "")
    return why_not(kubectl, now, Turn(workload, [stop], Outcome()))


def left_running(kubectl: Kubectl, now: ClusterState, workload: Workload) -> str:
    """Return the message about a workload that cannot be stopped, although its screen is needed."""
    reason = why_not_stop(kubectl, now, workload)
    return f"{workload} goes on running on the same screen. {reason}".strip()


def also_stopped(*turns: Turn) -> str:
    """Return a sentence for a question that names the waiting workloads which the steps stop.

    It begins with a space, and is empty if there are none.
    """
    others = dict.fromkeys(str(other) for turn in turns for other in turn.stopped_others)
    if not others:
        return ""
    return f" That also stops {' and '.join(others)}, which would take its controllers first."


def run(
    kubectl: Kubectl, terminal: Terminal, now: ClusterState, moves: Sequence[Move], timeout: int = 0
) -> Callable[[Pod], bool]:
    """Carry out the steps, and return the function that tells new pods from the replaced pods.

    A call that fails during an outage is repeated. Raises Problem if a step would delete volumes or
    a workload does not end, and KubectlError.
    """
    if (found := steps.refusal_of(now, moves)) and found.is_final:
        raise Problem(str(found), UNFINISHED)
    timeout = max(timeout, _STOP_TIMEOUT)
    records = {workload: item.annotations.get(REPLICAS) for workload, item in now.workloads.items()}

    def write(call: Callable[..., object], *arguments: object) -> None:
        outlast(terminal, time.monotonic() + timeout, partial(call, kubectl, *arguments))

    def record(workload: Workload, replicas: int) -> None:
        value = str(replicas) if replicas > 1 else None
        if records[workload] != value:
            write(_record, terminal, now.workloads[workload], value)
            records[workload] = value

    replaced: set[str] = set()
    for move in moves:
        match move:
            case Stop(workload, replicas):
                record(workload, replicas)
                write(_scale, workload, 0)
            case Reserve():
                write(reservations.write, move)
            case Wait():
                _wait(kubectl, terminal, now, move, timeout)
            case Start(workload, replicas, earlier):
                write(_scale, workload, replicas)
                if replicas >= earlier:
                    record(workload, 0)  # the user may scale it to another number from now on
            case Restart(workload):
                own = (pod for pod in now.pods.values() if pod.workload == workload)
                replaced |= {pod.metadata.uid for pod in own}
                write(_restart, now.workloads[workload])
    return lambda pod: pod.metadata.uid not in replaced


def _record(kubectl: Kubectl, terminal: Terminal, item: WorkloadObject, value: str | None) -> None:
    """Record on a workload how many replicas its next start has to get. None removes the record."""
    patch = {"metadata": {"annotations": {REPLICAS: value}}}
    try:
        _patch(kubectl, item.workload, patch, *options_to_last(item))
    except KubectlError as error:
        if error.reason != "Forbidden":
            raise
        if value is not None:
            terminal.say(
                f"{item.workload} has {value} replicas. You may not record that number on it, so"
                " set it again with kubectl scale after its next start."
            )


def _wait(
    kubectl: Kubectl, terminal: Terminal, now: ClusterState, wait: Wait, timeout: int
) -> None:
    """Wait until the stopped workloads have released their controllers, or raise Problem."""
    end = time.monotonic() + timeout
    claims = [found.claim for found in now.controllers if found.name in wait.devices]
    is_first_look = True
    said = set()
    while True:
        read = partial(refresh.of_workloads, kubectl, now, wait.stopped, claims)
        fresh = outlast(terminal, end, read, is_read=True)
        for workload in revived(fresh, wait):
            raise Problem(f"Something has started {workload} again.", UNFINISHED)
        cause = readable(next(still_busy(fresh, wait), ""))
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


def _autoscalers(kubectl: Kubectl, namespace: str) -> list[Autoscaler]:
    """List the HorizontalPodAutoscalers of a namespace, or none if the user may not list them."""
    try:
        place = kubectl.without_namespace().with_namespace(namespace)
        return [*map(Autoscaler.parse, place.items("horizontalpodautoscalers.autoscaling"))]
    except KubectlError as error:
        if error.reason != "Forbidden":
            raise
        return []


def _scale(kubectl: Kubectl, workload: Workload, replicas: int, *more: str) -> None:
    place = _in_namespace_of(kubectl, workload)
    place.run("scale", _resource(workload), f"--replicas={replicas}", *more)


def _restart(kubectl: Kubectl, item: WorkloadObject) -> None:
    place = _in_namespace_of(kubectl, item.workload)
    place.run("rollout", "restart", f"{item.workload.kind}/{item.name}", *options_to_last(item))


def _patch(kubectl: Kubectl, workload: Workload, patch: Object, *more: str) -> None:
    place = _in_namespace_of(kubectl, workload)
    place.run("patch", _resource(workload), f"--patch={json.dumps(patch)}", *more)


def _resource(workload: Workload) -> str:
    return f"{workload.kind}s.apps/{workload.name}"


def _in_namespace_of(kubectl: Kubectl, workload: Workload) -> Kubectl:
    return kubectl.without_namespace().with_namespace(workload.namespace)
