"""Sets SDL_JOYSTICK_HIDAPI=0 in a privileged container, and removes it when it is not needed.

`model.diagnosis.privilege` explains why. An annotation of the workload records that `use` has set
the variable, so that a value of the user is never changed.
"""

from __future__ import annotations

import copy
from collections.abc import Iterator

from ...cluster.kubectl import Kubectl, KubectlError, Object
from ...model.cluster import annotations_of
from ...model.diagnosis.privilege import (
    ADDED,
    HIDAPI,
    HIDAPI_OFF,
    WITHOUT_HIDAPI,
    container_with_our_variable,
    variable_of,
)
from ...model.pod_containers import containers_of, in_their_lists

SHORT_NOTE = f"{HIDAPI}=0 keeps a privileged game with SDL from losing a gamepad that sleeps."


def is_set_by_user(kubectl: Kubectl, item: Object, container: Object) -> bool:
    """Return whether the user has given a container of the workload `item` a value of their own.

    A value from a ConfigMap in `envFrom` counts too, because an entry in `env` would override it.
    """
    if variable_of(container) is not None:
        return bool(container_with_our_variable(item) != container["name"])
    return HIDAPI in _names_from_config_maps(kubectl, container)


def _names_from_config_maps(kubectl: Kubectl, container: Object) -> Iterator[str]:
    """Yield the variables that a container gets from the ConfigMaps that the user may read."""
    for source in container.get("envFrom", ()):
        if "configMapRef" not in source:
            continue
        try:
            config_map = kubectl.get("configmaps", source["configMapRef"]["name"])
        except KubectlError:
            continue
        for key in config_map.get("data", {}):
            yield source.get("prefix", "") + key


def patch(item: Object, container: str) -> Object:
    """Return the patch after which only `container` has the variable from `use`.

    With an empty `container`, the patch removes the variable. It is empty if nothing has to change.
    """
    present = container_with_our_variable(item)
    result: Object = {}
    if annotations_of(item).get(ADDED, "") != container:
        result["metadata"] = {"annotations": {ADDED: container or None}}
    if present != container:
        entries = ((present, WITHOUT_HIDAPI), (container, HIDAPI_OFF))
        containers = [{"name": name, "env": [entry]} for name, entry in entries if name]
        lists = in_their_lists(item["spec"]["template"]["spec"], containers)
        result["spec"] = {"template": {"spec": lists}}
    return result


def applied(item: Object, container: str) -> Object:
    """Return a copy of a workload as it is after the patch that `patch` returns."""
    result = copy.deepcopy(item)
    present = container_with_our_variable(item)
    result["metadata"]["annotations"] = annotations_of(item) | {ADDED: container}
    for found in containers_of(result):
        if found["name"] == present:
            found["env"].remove(HIDAPI_OFF)
        if found["name"] == container:
            found.setdefault("env", []).append(HIDAPI_OFF)
    return result


def description(item: Object, container: str) -> str:
    """Return a phrase that says what `patch` does with these arguments; empty if nothing."""
    if container_with_our_variable(item) == container:
        return ""
    return f"set {HIDAPI}=0" if container else f"remove the variable {HIDAPI}"


def note(container: str) -> str:
    """Return the sentences that tell the user why a container gets the variable, and its price."""
    return (
        f"Its container {container} is privileged, so a game with SDL would open the real gamepad,"
        f" and lose it at its first sleep. {HIDAPI}=0 prevents that. SDL then offers no gyro,"
        " touchpad or adaptive triggers, not even for a wired gamepad."
    )
