"""Lists the containers of a pod that keep running, and builds patches for them.

A sidecar is an init container with `restartPolicy: Always`. It runs as long as the pod, and can
read input like any other container, as the X server of a kiosk does.
"""

from __future__ import annotations

from collections.abc import Iterable

from .objects import Object

FIELDS = ("containers", "initContainers")


def running_containers(spec: Object) -> list[Object]:
    """Return the regular containers of a pod's spec, and then its sidecars."""
    initial = spec.get("initContainers", ())
    sidecars = (container for container in initial if container.get("restartPolicy") == "Always")
    return [*spec["containers"], *sidecars]


def containers_of(item: Object) -> list[Object]:
    """Return the `running_containers` of a workload's pod template."""
    return running_containers(item["spec"]["template"]["spec"])


def is_sidecar(spec: Object, name: str) -> bool:
    """Return whether the container with this name is one of the pod's init containers."""
    return any(container["name"] == name for container in spec.get("initContainers", ()))


def in_their_lists(spec: Object, changes: Iterable[Object]) -> Object:
    """Sort the patches for some containers into `containers` and `initContainers` of a pod."""
    lists: Object = {}
    for change in changes:
        field = "initContainers" if is_sidecar(spec, change["name"]) else "containers"
        lists.setdefault(field, []).append(change)
    return lists
