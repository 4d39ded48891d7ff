"""Predicts how renaming or pairing a controller affects the workloads of the cluster."""

from __future__ import annotations

from collections.abc import Iterator

from .cluster import Cluster, Controller, options, requests
from .programs import Program, allocated_to, our_claims, programs
from .selector_mismatch import expressions, fits
from .shortage import can_get


def controller_of(cluster: Cluster, device: str) -> Controller | None:
    """Return the controller whose Peripheral is named `device`, or None if no slice lists it."""
    return next(
        (controller for controller in cluster.controllers if controller.name == device), None
    )


def wants(cluster: Cluster, program: Program, controller: Controller) -> bool:
    """Return whether a workload's claims may match the given controller once it is connected.

    The claims of the pod that the workload would create next are examined. If that pod is not
    known, the claims of the existing pods count.
    """
    pods = [program.next_pod] if program.next_pod else program.pods
    claims = (claim for pod in pods for claim in our_claims(cluster, pod))
    return any(can_get(cluster, claim.devices, controller) for claim in claims)


def with_room_for(cluster: Cluster, controller: Controller) -> Iterator[Program]:
    """Yield the running workloads that would get the given free controller by a restart.

    Such a workload already uses a controller on the same node. It has received fewer controllers
    than its claim allows, or one of its controllers is off.
    """
    for program in programs(cluster):
        held = allocated_to(cluster, program)
        if program.next_pod is None or not any(
            allocated.node == controller.node for allocated in held
        ):
            continue
        claims = our_claims(cluster, program.next_pod)
        largest = (options(request)[0] for claim in claims for request in requests(claim.devices))
        for option in largest:
            selectors = expressions(cluster, option)
            connected = [
                allocated
                for allocated in held
                if allocated.is_on and fits(selectors, allocated.attributes)
            ]
            takes_all = option.get("allocationMode") == "All"
            has_room = takes_all or len(connected) < option.get("count", 1)
            if has_room and fits(selectors, controller.attributes, connected=True):
                yield program
                break


def can_restart(program: Program) -> bool:
    """Return whether `kubectl rollout restart` would stop a workload's pod, then start another.

    That requires a Deployment or StatefulSet that has replicas and is not paused. A Deployment must
    not use rolling updates, and a StatefulSet must not use the strategy OnDelete.
    """
    if program.item is None or not program.workload.use:
        return False
    spec = program.item["spec"]
    is_rolling = spec.get("strategy", {}).get("type") == "RollingUpdate"
    is_manual = spec.get("updateStrategy", {}).get("type") == "OnDelete"
    return bool(spec["replicas"]) and not (spec.get("paused") or is_rolling or is_manual)
