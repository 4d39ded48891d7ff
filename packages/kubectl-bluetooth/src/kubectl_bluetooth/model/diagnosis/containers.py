"""Explains from a pod's status why a container is not running, or has only just restarted."""

from __future__ import annotations

from datetime import datetime

from ..finding import Finding
from ..objects import Object
from ..snapshot import describe_command

# The reasons with which the kubelet reports a container that it has not tried to start yet.
_STARTING = ("", "ContainerCreating", "PodInitializing")
# A container in a crash loop runs for a moment after each back-off. So a container that was
# restarted less than this time ago does not count as running yet.
_RECENT = 30.0  # seconds
_LONGEST_MESSAGE = 400  # characters


def not_running(pod: Object, name: str, now: float) -> Finding | None:
    """Return a finding that explains why a pod's container is not running, or None if it is.

    A container that has only just been restarted gets a warning too. `name` is the name of the
    container, and `now` is in seconds since the epoch.
    """
    status = pod.get("status", {})
    init_statuses = status.get("initContainerStatuses", ())
    statuses = (*init_statuses, *status.get("containerStatuses", ()))
    own: Object = next((entry for entry in statuses if entry["name"] == name), {"name": name})
    if "running" in own.get("state", {}):
        return _just_restarted(pod, own, now)
    for container in (own, *(entry for entry in init_statuses if not _has_succeeded(entry))):
        if failure := _failure(pod, container):
            return failure
    return Finding("warning", "Its pod is starting.", describe_command(pod))


def _has_succeeded(container: Object) -> bool:
    return bool(container.get("state", {}).get("terminated", {}).get("exitCode") == 0)


def _failure(pod: Object, container: Object) -> Finding | None:
    """Return a finding if a container has ended or cannot start, or None if it is only starting.

    `container` is an entry of the pod's container statuses.
    """
    state = container.get("state", {})
    name = container["name"]
    waiting = state.get("waiting", {})
    if "terminated" not in state and waiting.get("reason", "") in _STARTING:
        return None
    ended = state.get("terminated") or container.get("lastState", {}).get("terminated")
    is_crash = "terminated" in state or waiting["reason"] == "CrashLoopBackOff"
    if ended and is_crash and ended.get("reason") not in ("StartError", "ContainerCannotRun"):
        text = f"Its container {name} {_how_it_ended(ended)}, so it does not run. Its log says why:"
        return Finding("problem", text, _logs(pod, name, previous="terminated" not in state))
    cause = ended if ended and is_crash else waiting
    message = cause.get("message", "")[:_LONGEST_MESSAGE]
    text = f"Its container {name} cannot start ({cause.get('reason')}). {message}"
    return Finding("problem", text, describe_command(pod))


def _just_restarted(pod: Object, container: Object, now: float) -> Finding | None:
    """Return a warning if a running container was restarted within the last `_RECENT` seconds."""
    ended = container.get("lastState", {}).get("terminated")
    started = container["state"]["running"].get("startedAt")
    if not ended or not started or now - datetime.fromisoformat(started).timestamp() > _RECENT:
        return None
    name = container["name"]
    text = f"Its container {name} {_how_it_ended(ended)}, and has only just started again."
    return Finding("warning", text, _logs(pod, name, previous=True))


def _how_it_ended(ended: Object) -> str:
    return f"has ended with the status {ended.get('exitCode')} ({ended.get('reason', 'Error')})"


def _logs(pod: Object, container: str, *, previous: bool) -> str:
    """Return the `kubectl logs` command line for a container, or for its previous run."""
    place = f"{pod['metadata']['name']} -n {pod['metadata']['namespace']}"
    return f"kubectl logs {place} -c {container}{' --previous' if previous else ''}"
