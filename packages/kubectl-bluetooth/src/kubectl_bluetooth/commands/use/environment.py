"""Sets the `model.programs.variables` in a container, and removes them when not needed."""

from __future__ import annotations

import copy
from collections.abc import Iterator, Mapping

from ...cluster.kubectl import Kubectl, KubectlError, Object
from ...model.kinds.pods import Container, in_their_lists
from ...model.kinds.workloads import WorkloadObject
from ...model.programs.variables import PROTON, SDL, Variable
from . import workload_patch

# For each variable that `use` is to set, the name of its container. The others are removed.
Wanted = Mapping[Variable, str]

_VARIABLES = (SDL, PROTON)
SHORT_NOTE = f"{SDL.name}=0 keeps a privileged game with SDL from losing a gamepad that sleeps."


def is_set_by_user(
    kubectl: Kubectl, item: WorkloadObject, container: Container, variable: Variable
) -> bool:
    """Return whether the user has given a container of the workload `item` a value of their own.

    A value from a ConfigMap in `envFrom` counts too, because an entry in `env` would override it.
    """
    if variable.name in container.env:
        return variable.container_in(item) != container.name
    return variable.name in _names_from_config_maps(kubectl, container)


def _names_from_config_maps(kubectl: Kubectl, container: Container) -> Iterator[str]:
    """Yield the variables that a container gets from the ConfigMaps that the user may read."""
    for name, prefix in container.env_config_maps:
        try:
            config_map = kubectl.get("configmaps", name)
        except KubectlError:
            continue
        for key in config_map.get("data", {}):
            yield prefix + key


def patch(item: WorkloadObject, wanted: Wanted) -> Object:
    """Return the patch after which a workload has only these variables from `use`.

    The patch is empty if nothing has to change.
    """
    patches = (_patch(item, variable, wanted.get(variable, "")) for variable in _VARIABLES)
    return workload_patch.merged(*patches)


def _patch(item: WorkloadObject, variable: Variable, container: str) -> Object:
    present = variable.container_in(item)
    result: Object = {}
    if item.annotations.get(variable.annotation, "") != container:
        result["metadata"] = {"annotations": {variable.annotation: container or None}}
    if present != container:
        entries = ((present, variable.removal), (container, variable.entry))
        containers = [{"name": name, "env": [entry]} for name, entry in entries if name]
        lists = in_their_lists(item.template.spec, containers)
        result["spec"] = {"template": {"spec": lists}}
    return result


def applied(item: WorkloadObject, wanted: Wanted) -> WorkloadObject:
    """Return a copy of a workload as it is after the patch that `patch` returns."""
    result = copy.deepcopy(item.raw)
    spec = result["spec"]["template"]["spec"]
    marks = {variable.annotation: wanted.get(variable, "") for variable in _VARIABLES}
    result["metadata"]["annotations"] = {**item.annotations, **marks}
    for found in (*spec["containers"], *spec.get("initContainers", ())):
        for variable in _VARIABLES:
            if found["name"] == variable.container_in(item):
                found["env"].remove(variable.entry)
            if found["name"] == wanted.get(variable):
                found.setdefault("env", []).append(variable.entry)
    return WorkloadObject.parse(result)


def phrases(item: WorkloadObject, wanted: Wanted) -> Iterator[str]:
    """Yield a phrase for each variable that `patch` sets or removes with these arguments."""
    for variable in _VARIABLES:
        if variable.container_in(item) == wanted.get(variable, ""):
            continue
        if variable in wanted:
            yield f"set {variable.name}={variable.value}"
        else:
            yield f"remove the variable {variable.name}"


def note(container: str) -> str:
    """Return the sentences that tell the user why a container gets SDL's variable."""
    return (
        f"Its container {container} is privileged, so a game with SDL would open the real gamepad,"
        f" and lose it at its first sleep. {SDL.name}=0 prevents that. SDL then offers no gyro,"
        " touchpad or adaptive triggers, not even for a wired gamepad."
    )
