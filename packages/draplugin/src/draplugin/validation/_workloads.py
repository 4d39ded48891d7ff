"""Find malformed times and quantities in a pod, or in an object that creates pods."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Any

from ._findings import MISTYPED, Cause
from ._scalars import quantity_problem, time_problem

# Each field is identified by the last two names of its path, without indexes. `*` is any key of a
# map. Source: k8s.io/api at v0.37, core/v1, apps/v1 and batch/v1.
_TIMES = """
    metadata.creationTimestamp metadata.deletionTimestamp managedFields.time
    conditions.lastProbeTime conditions.lastTransitionTime conditions.lastUpdateTime
    healthStatus.lastTransitionTime volumeHealth.lastTransitionTime
    running.startedAt terminated.startedAt terminated.finishedAt
    status.startTime status.completionTime status.lastScheduleTime status.lastSuccessfulTime
"""
_QUANTITIES = """
    limits.* requests.* overhead.* allocatedResources.* capacity.*
    emptyDir.sizeLimit resourceFieldRef.divisor mapping.quantity
    overhead.perPod overhead.perContainer
"""
_CHECKS = {
    **dict.fromkeys(_TIMES.split(), time_problem),
    **dict.fromkeys(_QUANTITIES.split(), quantity_problem),
}


def value_errors(node: Any, path: str = "", parent: str = "") -> Iterator[Cause]:
    """Yield an error for each malformed time or quantity in `node`, the value of field `parent`."""
    # A list is never a map of quantities: `overhead` is a map in a spec, but a list in a status.
    is_map = isinstance(node, Mapping) and f"{parent}.*" in _CHECKS
    items = node if isinstance(node, list) else [node]
    for index, item in enumerate(items):
        prefix = f"{path}[{index}]" if isinstance(node, list) else path
        if not isinstance(item, Mapping):
            continue
        for name, value in item.items():
            field = f"{prefix}[{name}]" if is_map else f"{prefix}.{name}".removeprefix(".")
            check = _CHECKS.get(f"{parent}.{'*' if is_map else name}")
            if check is None:
                yield from value_errors(value, field, name)
            elif value is not None and (problem := check(value)):
                yield Cause(field, MISTYPED, problem)
