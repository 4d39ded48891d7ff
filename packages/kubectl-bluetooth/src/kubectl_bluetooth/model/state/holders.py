"""Says which workloads hold a controller, and whether they are releasing it.

The plugin reads that from the pods. The web page may not read pods (`is_partial`), so it derives
the workloads from the names of the pods in the claims and the Peripherals.
"""

from __future__ import annotations

from ..kinds.claims import Claim
from ..workloads import Workload
from .cluster import ClusterState, Controller, once_per_state


def keepers_of(
    cluster: ClusterState, controller: Controller, own: Workload
) -> set[Workload] | None:
    """Return the workloads that keep a claimed controller, or None if they are not known.

    A workload keeps the controller if its pod goes on running, or is about to be replaced.
    `own` is a workload to recognise even if its object cannot be read.
    """
    if controller.claim in cluster.claims and not cluster.is_partial:
        return set(_keepers_of_claim(cluster, controller.claim))
    names = pod_names(cluster, controller)
    users = {user for name in names for user in _workloads_of_pod(cluster, name)}
    if any(map(own.has_pod, names)):
        users.add(own)
    if not users:
        return None
    return {user for user in users if user == own or _has_replicas(cluster, user)}


@once_per_state
def _keepers_of_claim(cluster: ClusterState, claim: str) -> list[Workload]:
    pods = cluster.users(claim)
    return [pod.workload for pod in pods if pod.is_live or _has_replicas(cluster, pod.workload)]


@once_per_state
def _workloads_of_pod(cluster: ClusterState, pod: str) -> list[Workload]:
    """Return the workloads that can have a pod with this namespace/name."""
    return [workload for workload in cluster.workloads if workload.has_pod(pod)]


def is_being_released(cluster: ClusterState, controller: Controller) -> bool:
    """Return whether a controller is still allocated, although all its pods are ending."""
    if controller.claim not in cluster.claims:
        return False
    if cluster.is_partial:
        names = pod_names(cluster, controller)
        users = [user for name in names for user in _workloads_of_pod(cluster, name)]
        return bool(users) and not any(_has_replicas(cluster, user) for user in users)
    reserved = cluster.claims[controller.claim].reserved_for
    is_for_pods = bool(reserved) and all(user.is_pod for user in reserved)
    return is_for_pods and not any(pod.is_live for pod in cluster.users(controller.claim))


@once_per_state
def claims_of_pods(cluster: ClusterState, workload: Workload) -> list[Claim]:
    """Return the claims that the pods of a workload own or use, judging by the pods' names."""
    found = []
    for claim in cluster.claims.values():
        owners = (f"{claim.namespace}/{owner.name}" for owner in claim.metadata.owners)
        if any(map(workload.has_pod, (*cluster.user_names(claim.key), *owners))):
            found.append(claim)
    return found


def has_waiting_claim(cluster: ClusterState, workload: Workload) -> bool:
    """Return whether the web page can see a claim of a workload that waits for controllers."""
    claims = claims_of_pods(cluster, workload) if cluster.is_partial else []
    return any(not claim.is_allocated and cluster.is_ours(claim.devices) for claim in claims)


def _has_replicas(cluster: ClusterState, workload: Workload) -> bool:
    return workload in cluster.workloads and cluster.workloads[workload].replicas > 0


def pod_names(cluster: ClusterState, controller: Controller) -> list[str]:
    """Return the pods of a controller as namespace/name, without reading any pod."""
    return cluster.user_names(controller.claim) or list(cluster.paired(controller.name).pods)
