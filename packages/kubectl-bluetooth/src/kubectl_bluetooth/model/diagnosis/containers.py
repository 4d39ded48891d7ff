"""Explains from a pod's status why a container is not running, or has only just restarted."""

from __future__ import annotations

from datetime import datetime

from ..finding import Finding
from ..kinds.pods import ContainerStatus, Pod, State

# The reasons with which the kubelet reports a container that it has not tried to start yet.
STARTING = ("", "ContainerCreating", "PodInitializing")
# A container in a crash loop runs for a moment after each back-off. So a container that was
# restarted less than this time ago does not count as running yet.
_RECENT = 30.0  # seconds
_LONGEST_MESSAGE = 400  # characters


def describe_command(pod: Pod) -> str:
    """Return the `kubectl describe` command line for a pod, which shows the pod's events."""
    return f"kubectl describe pod {pod.name} -n {pod.namespace}"


def not_running(pod: Pod, name: str, now: float) -> Finding | None:
    """Return a finding that explains why a pod's container is not running, or None if it is.

    A container that has only just been restarted gets a warning too. `name` is the name of the
    container, and `now` is in seconds since the epoch.
    """
    statuses = (*pod.init_statuses, *pod.statuses)
    own = next((status for status in statuses if status.name == name), ContainerStatus(name))
    if own.state.phase == "running":
        return _just_restarted(pod, own, now)
    unfinished = (status for status in pod.init_statuses if status.state.exit_code != 0)
    for container in (own, *unfinished):
        if failure := _failure(pod, container):
            return failure
    return Finding("warning", "Its pod is starting.", describe_command(pod))


def _failure(pod: Pod, container: ContainerStatus) -> Finding | None:
    """Return a finding if a container has ended or cannot start, or None if it is only starting."""
    name = container.name
    cause = container.state
    has_ended = cause.phase == "terminated"
    if not has_ended and cause.reason in STARTING:
        return None
    if cause.reason == "CrashLoopBackOff" and container.last_state.phase == "terminated":
        cause = container.last_state
    if cause.phase == "terminated" and cause.reason not in ("StartError", "ContainerCannotRun"):
        text = f"Its container {name} {_how_it_ended(cause)}, so it does not run. Its log says why:"
        return Finding("problem", text, _logs(pod, name, previous=not has_ended))
    text = f"Its container {name} cannot start ({cause.reason}). {cause.message[:_LONGEST_MESSAGE]}"
    return Finding("problem", text, describe_command(pod))


def _just_restarted(pod: Pod, container: ContainerStatus, now: float) -> Finding | None:
    """Return a warning if a running container was restarted within the last `_RECENT` seconds."""
    ended = container.last_state
    started = container.state.started_at
    if ended.phase != "terminated" or not started:
        return None
    if now - datetime.fromisoformat(started).timestamp() > _RECENT:
        return None
    name = container.name
    text = f"Its container {name} {_how_it_ended(ended)}, and has only just started again."
    return Finding("warning", text, _logs(pod, name, previous=True))


def _how_it_ended(ended: State) -> str:
    return f"has ended with the status {ended.exit_code} ({ended.reason or 'Error'})"


def _logs(pod: Pod, container: str, *, previous: bool) -> str:
    """Return the `kubectl logs` command line for a container, or for its previous run."""
    place = f"{pod.name} -n {pod.namespace}"
    return f"kubectl logs {place} -c {container}{' --previous' if previous else ''}"
