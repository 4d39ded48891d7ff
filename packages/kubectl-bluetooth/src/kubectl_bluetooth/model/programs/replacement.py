"""Says whether Kubernetes replaces the pods of a workload after its pod template has changed.

The conditions of a StatefulSet are those of `updateStatefulSet` and `processReplica` in Kubernetes,
pkg/controller/statefulset/stateful_set_control.go.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from ..finding import Finding
from ..kinds.pods import Pod
from ..kinds.workloads import WorkloadObject

_NO_PARTITION = """--patch='{"spec":{"updateStrategy":{"rollingUpdate":{"partition":0}}}}'"""


class Holdup(NamedTuple):
    """A reason why a workload keeps its old pods."""

    finding: Finding
    # The names of the pods whose deletion ends the holdup. Empty if no deletion does.
    pods_to_delete: Sequence[str] = ()


def holdup(item: WorkloadObject, pods: Sequence[Pod]) -> Holdup | None:
    """Return why a change of the template would not replace all pods, or None if it would.

    `pods` are the workload's live pods. If none is known, the status of the workload decides.
    """
    arguments = item.workload.arguments

    def because(cause: str, command: str = "", to_delete: Sequence[Pod] = ()) -> Holdup:
        text = f"Kubernetes does not replace its old pod, because {cause}."
        return Holdup(Finding("problem", text, command), [pod.name for pod in to_delete])

    if item.metadata.is_deleted:
        return because("the workload is being deleted")
    if item.is_paused:
        return because("the workload is paused", f"kubectl rollout resume {arguments}")
    if item.strategy.type == "OnDelete":
        return because("its updateStrategy is OnDelete", item.workload.switch, pods)
    if item.kind != "StatefulSet" or item.strategy.type == "Recreate":
        return None
    if item.strategy.partition:
        # A pod below the partition gets the old template again, even after it was deleted.
        command = f"kubectl patch {arguments} {_NO_PARTITION}"
        return because("its updateStrategy has a partition", command)
    # With podManagementPolicy Parallel, it depends on the release and on the feature gate
    # MaxUnavailableStatefulSet whether such a pod is replaced. minReadySeconds only delays that.
    unready = [pod for pod in pods if not pod.is_ready]
    ready = len(pods) - len(unready) if pods else item.status.ready_replicas
    if ready < item.replicas:
        cause = "a StatefulSet waits until all its pods are Ready"
        return because(cause, f"kubectl describe {arguments}", unready)
    return None


def is_rolling(item: WorkloadObject) -> bool:
    """Return whether a Deployment starts a new pod before it ends the old pod."""
    strategy = item.strategy
    has_surge = strategy.max_surge not in (0, "0", "0%")
    return item.kind == "Deployment" and strategy.type != "Recreate" and has_surge


def can_restart(item: WorkloadObject, pods: Sequence[Pod]) -> bool:
    """Return whether `kubectl rollout restart` would end a workload's pod, and then start another.

    Even without a surge, a rolling Deployment starts the new pod while the old pod is still ending.
    """
    overlaps = item.kind == "Deployment" and item.strategy.type == "RollingUpdate"
    return item.replicas > 0 and not overlaps and holdup(item, pods) is None
