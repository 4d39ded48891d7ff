"""Decides whether a change to the replicas of a workload is safe, and will really happen.

Every command, every printed `kubectl scale` and the web page ask `refusal_to_scale`, most of them
through `turn.refusal`. `model.programs.replacement` says whether a restart will happen.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Literal, NamedTuple

from ..finding import Finding
from ..kinds.autoscalers import Autoscaler
from ..kinds.workloads import WorkloadObject
from ..programs.managers import owner_of
from ..state.cluster import ClusterState
from ..workloads import Workload

_POLICY = "persistentVolumeClaimRetentionPolicy"
_RETAIN = f"""--patch='{{"spec":{{"{_POLICY}":{{"whenScaled":"Retain"}}}}}}'"""


class Refusal(NamedTuple):
    """A reason not to carry out some steps."""

    # "volumes": a stop would delete them. "stuck": Kubernetes would not carry a step out.
    # "undone": an owner or an autoscaler would undo a step. "rival": a waiting workload that cannot
    # be stopped would take the controllers.
    cause: Literal["volumes", "stuck", "undone", "rival"]
    # The workload that is the cause.
    workload: Workload
    finding: Finding

    def __str__(self) -> str:
        return "\n    ".join(filter(None, (self.finding.text, self.finding.command)))

    @property
    def is_final(self) -> bool:
        """Whether no option and no answer overrides the refusal."""
        return self.cause == "volumes"


def refusal_to_scale(
    cluster: ClusterState, replicas: Mapping[Workload, int], autoscalers: Sequence[Autoscaler] = ()
) -> Refusal | None:
    """Return why some workloads must not get these numbers of replicas, or None if they may.

    A final refusal takes precedence. `autoscalers` are the known HorizontalPodAutoscalers.
    """
    found = (
        refusal
        for workload, number in replicas.items()
        if workload in cluster.workloads
        for refusal in _refusals(cluster, workload, number, autoscalers)
    )
    return max(found, key=lambda refusal: refusal.is_final, default=None)


def _refusals(
    cluster: ClusterState, workload: Workload, replicas: int, autoscalers: Sequence[Autoscaler]
) -> Iterator[Refusal]:
    item = cluster.workloads[workload]
    is_down = replicas < item.replicas
    if is_down and (loss := volume_loss(cluster, [workload])):
        yield Refusal("volumes", workload, loss)
    if is_down and _cannot_scale_down(item):
        text = (
            f"Kubernetes does not scale {workload} down while several of its pods are not Ready."
            " Repair them first:"
        )
        command = f"kubectl describe {workload.arguments}"
        yield Refusal("stuck", workload, Finding("problem", text, command))
    if replicas and item.metadata.is_deleted:
        text = f"{workload} is being deleted, so Kubernetes starts no pod for it."
        yield Refusal("stuck", workload, Finding("problem", text))
    if owner := owner_of(item):
        yield _undone(workload, owner, "Change them there.")
    for autoscaler in autoscalers:
        yield from _by_autoscaler(workload, autoscaler)


def _cannot_scale_down(item: WorkloadObject) -> bool:
    """Return whether a StatefulSet would keep its pods although it has fewer replicas.

    It ends the last pod first, and ends a pod that is not Ready only if all pods before it are
    (processCondemned in Kubernetes, pkg/controller/statefulset/stateful_set_control.go).
    """
    is_ordered = item.kind == "StatefulSet" and not item.is_parallel
    return is_ordered and item.status.replicas - item.status.ready_replicas > 1


def _by_autoscaler(workload: Workload, autoscaler: Autoscaler) -> Iterator[Refusal]:
    """Yield a refusal if an autoscaler, or its owner, would start a stopped workload again.

    An autoscaler leaves a workload without replicas alone, unless its own minimum is zero
    (reconcileAutoscaler in Kubernetes, pkg/controller/podautoscaler/horizontal.go).
    """
    if autoscaler.target != workload:
        return
    owner = autoscaler.metadata.controller
    if owner is not None and owner.kind == "ScaledObject":
        command = (
            f"kubectl annotate scaledobject {owner.name} -n {workload.namespace}"
            " autoscaling.keda.sh/paused=true"
        )
        yield _undone(workload, owner_of(autoscaler), "Pause it:", command)
    elif owner is not None:
        yield _undone(workload, owner_of(autoscaler), "Change them there.")
    elif not autoscaler.min_replicas:
        name = f"the HorizontalPodAutoscaler {autoscaler.name}"
        yield _undone(workload, name, "Set its minReplicas to 1.")


def _undone(workload: Workload, tool: str, remedy: str, command: str = "") -> Refusal:
    text = f"The replicas of {workload} are set by {tool}, which would undo a change. {remedy}"
    return Refusal("undone", workload, Finding("problem", text, command))


def loses_volumes(cluster: ClusterState, workload: Workload) -> bool:
    """Return whether scaling a workload down would delete PersistentVolumeClaims.

    With `persistentVolumeClaimRetentionPolicy.whenScaled: Delete`, Kubernetes deletes the
    PersistentVolumeClaims of each pod that a StatefulSet loses by scaling. A restart keeps them.
    https://kubernetes.io/docs/concepts/workloads/controllers/statefulset/#persistentvolumeclaim-retention
    """
    item = cluster.workloads.get(workload)
    return item is not None and item.replicas > 0 and item.deletes_volumes_when_scaled


def volume_loss(cluster: ClusterState, scaled_down: Iterable[Workload]) -> Finding | None:
    """Return a problem and its remedy if one of these workloads must not be scaled down."""
    for workload in scaled_down:
        if loses_volumes(cluster, workload):
            text = (
                f"Scaling {workload} down would delete its volumes, because it has"
                f" {_POLICY}.whenScaled: Delete. Set that to Retain in its manifest, or run:"
            )
            return Finding("problem", text, f"kubectl patch {workload.arguments} {_RETAIN}")
    return None
