"""Explains why a pod with a claim for controllers has not started.

Some pods wait on purpose: for a controller to be switched on, for an image, or for an init
container. That is only a warning. Any other wait is a problem as soon as its cause is certain, and
at the latest after `PATIENCE`.
"""

from __future__ import annotations

import re
from dataclasses import replace
from datetime import datetime

from ..finding import Finding, Status
from ..forecast import placement
from ..forecast.forecast import Forecast, forecast
from ..forecast.matching import can_get, matching
from ..forecast.safety import refusal_to_scale
from ..forecast.shortage import shortage
from ..kinds.pods import Pod
from ..names import address_of
from ..programs.program import PodClaim, Program
from ..state import what_if
from ..state.cluster import ClusterState
from .containers import STARTING, describe_command

PATIENCE = 60.0  # seconds
_LONGEST_MESSAGE = 400  # characters
# The kubelet puts the names of its own steps before the driver's message.
_OF_KUBELET = re.compile(r"^.*NodePrepareResources failed for ResourceClaim \S+: ")
# The scheduler adds that evicting other pods would not help.
_PREEMPTION = re.compile(r"\s*(still not schedulable|no new claims to deallocate|preemption:).*")


def without_claim(cluster: ClusterState, pod: Pod) -> Finding:
    """Return a finding for a pod whose claim has not been generated from its template yet."""
    refusal = _last_warning(cluster, pod, "FailedResourceClaimCreation")
    if not refusal:
        return Finding(
            _status(cluster, pod), "Its claim does not exist yet.", describe_command(pod)
        )
    if "exceeded quota" not in refusal:
        return Finding("problem", f"Its claim cannot be created: {refusal}", describe_command(pod))
    text = (
        f"A quota forbids its claim ({refusal[refusal.index('exceeded quota') :]}). A claim for up"
        " to four controllers counts as four, so ask for fewer, or raise the quota."
    )
    return Finding("problem", text, f"kubectl describe quota -n {pod.namespace}")


def without_controllers(
    cluster: ClusterState, program: Program, claim: PodClaim, cause: Finding
) -> Finding:
    """Return the finding for a pod that gets no controllers, for the reason `cause`.

    It is only a warning if the pod would start as soon as the user switches a controller on.
    """
    needed = program.replicas_when_started
    now = forecast(cluster, program).alone.replicas
    if now < needed <= forecast(what_if.switched_on(cluster), program).alone.replicas:
        wanted = (found for found in cluster.controllers if can_get(cluster, claim.devices, found))
        fault = next(filter(None, map(cluster.link_fault_of, wanted)), None)
        cause = fault or replace(cause, status="warning")
    return replace(cause, text=f"Its pod is Pending. {cause.text}")


def in_use(found: Forecast) -> str:
    """Return the sentences that say which other workloads have the controllers of a workload."""
    return " ".join(
        f"{' and '.join(map(str, share))} {'is' if len(share) == 1 else 'are'} in use by {holder}."
        if share
        else f"{holder} runs on the same screen."
        for holder, share in found.best.holders.items()
    )


def _cause(cluster: ClusterState, program: Program, claim: PodClaim) -> Finding | None:
    """Return why a claim of a waiting pod is not allocated, or None if no cause is known."""
    found = forecast(cluster, program)
    if found.obstacle is not None:
        return found.obstacle
    if not found.needs_holders:
        # The pod can be older than the workload's template, or wait for its own predecessor.
        return shortage(cluster, program.workload, claim.devices)
    if refused := refusal_to_scale(cluster, dict.fromkeys(found.best.holders, 0)):
        return replace(refused.finding, text=f"{in_use(found)} {refused.finding.text}")
    if cluster.can_stop(program.workload):
        text = "Pair another controller, or let the workloads take turns with this command:"
        return Finding("problem", f"{in_use(found)} {text}", program.workload.switch)
    stops = (f"kubectl scale {holder.arguments} --replicas=0" for holder in found.best.holders)
    text = f"{in_use(found)} Pair another controller, or stop that workload."
    return Finding("problem", text, " && ".join(stops))


def unscheduled(cluster: ClusterState, program: Program, pod: Pod, claim: PodClaim) -> Finding:
    """Return a finding that explains why the scheduler has not placed a pod and its claim."""
    if bypass := placement.bypass(cluster, program, pod.spec):
        return bypass
    if not claim.is_allocated and (cause := _cause(cluster, program, claim)):
        return without_controllers(cluster, program, claim, cause)
    wanted = claim.devices.options
    controllers = claim.held or [found for option in wanted for found in matching(cluster, option)]
    nodes = sorted({controller.node for controller in controllers})
    text = "Its pod is Pending."
    if obstacle := placement.obstacle_on_all(cluster, program, pod, nodes):
        return replace(obstacle, text=f"{text} {obstacle.text}")
    message = _PREEMPTION.sub("", pod.condition("PodScheduled").message)
    if not message:
        return Finding(_status(cluster, pod), text, describe_command(pod))
    # The scheduler names this reason for a node that suits the pod, but has no controllers.
    if "cannot allocate all claims" in message:
        text += f" It has to run where its controllers are: {', '.join(nodes)}."
    return Finding("problem", f"{text} The scheduler says: {message}", describe_command(pod))


def refused(cluster: ClusterState, pod: Pod, claim: PodClaim) -> Finding | None:
    """Return a problem if the operator has refused to prepare the claim of a starting pod."""
    # After any later event, such as the pull of an image, the refusal is over.
    last = next(iter(cluster.events_of(pod)), None)
    if last is None or last.reason != "FailedPrepareDynamicResources" or not _is_being_created(pod):
        return None
    text = _OF_KUBELET.sub("", last.message)
    for controller in claim.held:
        text = text.replace(f"Controller {address_of(controller.name)}", str(controller))
    return Finding("problem", f"Its pod cannot start. {text}", "kubectl bluetooth list")


def stuck(cluster: ClusterState, pod: Pod) -> Finding | None:
    """Return a finding if the kubelet has not created a pod's containers for a while."""
    if not _is_being_created(pod):
        return None
    for container in pod.init_statuses:
        if container.state.phase == "running" and not container.is_ready:
            text = f"Its init container {container.name} is still running."
            return Finding("warning", text, describe_command(pod))
    if [event.reason for event in cluster.events_of(pod)[:1]] == ["Pulling"]:
        return Finding("warning", "Its pod is pulling its image.", describe_command(pod))
    if _status(cluster, pod) != "problem":
        return None
    cause = _last_warning(cluster, pod)[:_LONGEST_MESSAGE] or "No event says why."
    text = f"Its pod has not started for more than a minute. {cause}"
    return Finding("problem", text, describe_command(pod))


def _is_being_created(pod: Pod) -> bool:
    """Return whether a pod is pending, and none of its containers has failed."""
    states = [container.state for container in (*pod.init_statuses, *pod.statuses)]
    is_starting = all(state.reason in STARTING for state in states if state.phase == "waiting")
    has_failed = any(state.exit_code for state in states)
    return pod.phase == "Pending" and is_starting and not has_failed


def _last_warning(cluster: ClusterState, pod: Pod, reason: str = "") -> str:
    """Return the message of a pod's last warning with this reason, or with any of the kubelet."""
    for event in cluster.events_of(pod):
        is_of_kubelet = event.reason not in ("FailedScheduling", "FailedResourceClaimCreation")
        is_wanted = event.reason == reason if reason else is_of_kubelet
        if event.is_warning and is_wanted:
            return event.message
    return ""


def _status(cluster: ClusterState, pod: Pod) -> Status:
    """Return "problem" if a pod has made no progress for `PATIENCE`, and otherwise "warning"."""
    passed = (pod.condition(step) for step in ("PodScheduled", "Initialized"))
    times = [condition.since for condition in passed if condition.status == "True"]
    since = max(filter(None, times), default=pod.metadata.created)
    is_late = since and cluster.now - datetime.fromisoformat(since).timestamp() > PATIENCE
    return "problem" if is_late else "warning"
