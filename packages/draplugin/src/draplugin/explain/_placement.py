"""Find what keeps a pod from getting its claims although devices are free.

The cause can be the pod's own spec, the state of a claim, or the labels and taints of the nodes.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from draplugin.api import ResourceClaim
from draplugin.api._yaml import dump

from ._cluster import ClusterState, Node, Pod
from ._extended import is_extended

# ResourceClaimReservedForMaxSize in k8s.io/api/resource/v1.
_MAX_CONSUMERS = 256
_HOSTNAME = "kubernetes.io/hostname"


class Obstacle(NamedTuple):
    """Why a pod does not get a claim, and what to change."""

    reason: str
    change: str


def candidate_nodes(cluster: ClusterState, pod: Pod | None) -> tuple[Node, ...]:
    """Return the nodes on which the pod could run if its claims are ignored.

    If `pod` is None, return all nodes.
    """
    nodes = cluster.known_nodes()
    if pod is None:
        return nodes
    if pod.node:
        return tuple(node for node in nodes if node.name == pod.node) or (Node(pod.node),)
    return tuple(node for node in nodes if exclusion(pod, node) is None)


def exclusion(pod: Pod, node: Node) -> Obstacle | None:
    """Return why the scheduler would not place the pod on the node, or None if it could.

    The result is also None if the Node object is not known.
    """
    if not node.is_known:
        return None
    if any(node.labels.get(key) != value for key, value in pod.node_selector.items()):
        change = "label a node, or change the pod's nodeSelector"
        return Obstacle(f"node {node.name} does not match the pod's nodeSelector", change)
    if pod.affinity is not None and not pod.affinity.matches(node.name, node.labels):
        change = "label a node, or change the pod's nodeAffinity"
        return Obstacle(f"node {node.name} does not match the pod's nodeAffinity", change)
    for taint in node.taints:
        if taint.effect == "PreferNoSchedule" or any(
            toleration.tolerates(taint) for toleration in pod.tolerations
        ):
            continue
        if taint.key == "node.kubernetes.io/unschedulable":
            return Obstacle(f"node {node.name} is cordoned", f"run: kubectl uncordon {node.name}")
        change = f"remove the taint {taint.key} from node {node.name}, or tolerate it in the pod"
        return Obstacle(f"node {node.name} has the taint {taint.key}:{taint.effect}", change)
    return None


def obstacles(
    claim: ResourceClaim, pod: Pod | None, nodes: Sequence[Node] = ()
) -> Iterator[Obstacle]:
    """Yield the reasons why the pod cannot get the claim even if devices are free."""
    consumers = {consumer.name for consumer in claim.status.reserved_for}
    is_reserved = pod is not None and pod.name in consumers
    if claim.metadata.deletion_timestamp and not is_reserved:
        yield Obstacle(
            "the claim is being deleted", "end the pods that use it, and create it again"
        )
    if pod is None or is_reserved:
        return
    if pod.node:
        # On many clouds the label is not the node's name.
        labels = next((node.labels for node in nodes if node.name == pod.node), {})
        selector = {_HOSTNAME: labels.get(_HOSTNAME, pod.node)}
        yield Obstacle(
            f"pod {pod.name} has spec.nodeName, so the scheduler never sees it",
            f"replace nodeName with nodeSelector: {dump(selector, inline=True)}",
        )
    if pod.gates:
        gates = ", ".join(pod.gates)
        yield Obstacle(
            f"pod {pod.name} has the scheduling gates {gates}", "remove spec.schedulingGates"
        )
    if len(consumers) >= _MAX_CONSUMERS:
        yield Obstacle(
            f"{len(consumers)} pods use the claim, the most that can", "use another claim"
        )


def unscheduled(cluster: ClusterState, claim: ResourceClaim, pod: Pod | None) -> Obstacle | None:
    """Return that the scheduler has refused the pod, if the pod's status says so.

    Without `pod`, the pods that wait for the claim are considered.
    """
    pods = [pod] if pod else []
    if pod is None and claim.metadata.uid and claim.status.allocation is None:
        pods = [
            other
            for other in cluster.pods
            if other.namespace == (claim.metadata.namespace or "default")
            and any(entry.claim == claim.metadata.name for entry in other.claims)
        ]
    # The scheduler reserves a claim before it binds the pod and updates the pod's status.
    consumers = {consumer.name for consumer in claim.status.reserved_for}
    for other in pods:
        if other.unscheduled and not other.node and other.name not in consumers:
            return Obstacle(
                f"the scheduler has not placed pod {other.name}",
                "wait a moment if the cluster has just changed, or else remove the cause that the"
                f" scheduler names: {other.unscheduled}",
            )
    return None


def notes(cluster: ClusterState, claim: ResourceClaim, pod: Pod | None) -> Iterator[str]:
    """Yield notes about what else may keep the pod from getting the claim.

    The known objects can neither prove nor exclude these causes.
    """
    if pod is None:
        is_used = any(
            entry.claim == claim.metadata.name for other in cluster.pods for entry in other.claims
        )
        if claim.metadata.uid and claim.status.allocation is None and not is_used:
            yield "no pod uses this claim, and the scheduler allocates it only for a pod"
        return
    if pod.scheduler not in ("", "default-scheduler"):
        yield f"the pod is for the scheduler {pod.scheduler}, which has to support claims"
    if pod.unscheduled:
        yield f"the scheduler says: {pod.unscheduled}"
    elif pod.is_created and not pod.node:
        yield "the pod is Pending, and no scheduler has given a reason yet"
    describe = f"kubectl describe pod {pod.name} -n {pod.namespace}"
    if is_extended(claim) and not claim.metadata.uid:
        yield "the scheduler makes this claim for the extended resources of the pod's containers"
    elif pod.is_created and not claim.metadata.uid:
        yield f"the claim was not made from its template, perhaps because of a quota: {describe}"
    elif pod.is_starting and claim.status.allocation is not None:
        yield f"the pod has not started; its events say if the driver refuses the claim: {describe}"
