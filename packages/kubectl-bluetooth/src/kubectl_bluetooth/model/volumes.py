"""Keeps every command and all advice from scaling down a workload that would lose its volumes.

With `persistentVolumeClaimRetentionPolicy.whenScaled: Delete`, Kubernetes deletes the
PersistentVolumeClaims of each pod that a StatefulSet loses by scaling. A restart keeps them.
https://kubernetes.io/docs/concepts/workloads/controllers/statefulset/#persistentvolumeclaim-retention
"""

from __future__ import annotations

from collections.abc import Iterable

from .finding import Finding
from .snapshot import Snapshot
from .workloads import Workload

_POLICY = "persistentVolumeClaimRetentionPolicy"
_RETAIN = f"""--patch='{{"spec":{{"{_POLICY}":{{"whenScaled":"Retain"}}}}}}'"""


def loses_volumes(cluster: Snapshot, workload: Workload) -> bool:
    """Return whether scaling a workload down would delete PersistentVolumeClaims."""
    item = cluster.workloads.get(workload)
    return item is not None and item.replicas > 0 and item.deletes_volumes_when_scaled


def volume_loss(cluster: Snapshot, scaled_down: Iterable[Workload]) -> Finding | None:
    """Return a problem and its remedy if one of these workloads must not be scaled down."""
    for workload in scaled_down:
        if loses_volumes(cluster, workload):
            text = (
                f"Scaling {workload} down would delete its volumes, because it has"
                f" {_POLICY}.whenScaled: Delete. Set that to Retain in its manifest, or run:"
            )
            return Finding("problem", text, f"kubectl patch {workload.arguments} {_RETAIN}")
    return None
