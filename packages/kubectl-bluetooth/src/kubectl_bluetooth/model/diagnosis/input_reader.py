"""Guesses which container of a pod reads the input, if the user has not said so."""

from __future__ import annotations

from collections.abc import Sequence

from ..kinds.pods import Container, PodSpec
from ..objects import Object
from ..pod_containers import running_containers
from ..workloads import Workload
from .mount_collisions import mounts_input, mounts_udev

# What charts such as app-template call the container of the program itself.
_USUAL_NAMES = ("main", "app")


def likely_readers(workload: Workload, spec: Object) -> list[str]:
    """Return the containers that a mount or a name marks as the reader. Often there is none."""
    containers = running_containers(spec)
    mounting = [found["name"] for found in containers if _reaches_input(spec, found)]
    names = mounting or [container["name"] for container in containers]
    named = named_after(workload, names) or [name for name in _USUAL_NAMES if name in names]
    return named[:1] or mounting


def guess_reader(workload: Workload, spec: Object) -> str:
    """Return the name of the container that probably reads the input."""
    containers = running_containers(spec)
    likely = likely_readers(workload, spec) or [container["name"] for container in containers]
    privileged = [
        container["name"]
        for container in containers
        if container["name"] in likely and is_privileged(container)
    ]
    return str(privileged[0] if len(privileged) == 1 else likely[0])


def is_privileged(container: Object) -> bool:
    """Return whether the spec of a container has `privileged: true`."""
    return bool(container.get("securityContext", {}).get("privileged"))


def _reaches_input(spec: Object, container: Object) -> bool:
    """A privileged container has the node's device files, and needs only udev to find them."""
    place = PodSpec.parse(spec), Container.parse(container)
    has_udev = is_privileged(container) and mounts_udev(*place)
    return mounts_input(*place) or has_udev


def named_after(workload: Workload, names: Sequence[str]) -> list[str]:
    """Return the container names that match the workload's name, the longest first.

    Helm puts the name of the release first, so the workload `home-kodi` also matches `kodi`.
    """
    ends = [name for name in names if f"-{workload.name}".endswith(f"-{name}")]
    return sorted(ends, key=len, reverse=True)
