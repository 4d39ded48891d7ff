"""Explain the claims of one pod together, because they need different devices on the same node."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from draplugin.api import ResourceClaim
from draplugin.api.claim import AllocationResult, DeviceAllocationResult

from .allocator import allocate
from .cluster import ClusterState, Node, Pod
from .report import Explanation, candidate_nodes, class_names, explain, explain_on

_EXPLAINED_SEPARATELY = (
    "no node has the devices for all claims of the pod; each claim is explained as if it were"
    " the only one"
)


def explain_pod(
    cluster: ClusterState, pod: Pod, claims: Sequence[ResourceClaim]
) -> list[Explanation]:
    """Explain all claims of a pod on the first node that has devices for all of them.

    Unlike the scheduler, it tries no other devices for a claim if a later claim fails.
    """
    for node in candidate_nodes(cluster, pod):
        states = _allocate_in_order(cluster, claims, node)
        if states is not None:
            pairs = zip(states, claims, strict=True)
            return [explain_on(state, claim, pod, [node]) for state, claim in pairs]
    explanations = [explain(cluster, claim, pod) for claim in claims]
    if all(explanation.verdict in ("possible", "allocated") for explanation in explanations):
        explanations = [_without_common_node(explanation) for explanation in explanations]
    if len(explanations) == 1:
        return explanations
    return [
        replace(explanation, notes=(*explanation.notes, _EXPLAINED_SEPARATELY))
        for explanation in explanations
    ]


def _without_common_node(explanation: Explanation) -> Explanation:
    if explanation.verdict == "allocated":
        return explanation
    summary = "cannot be allocated on the same node as the pod's other claims"
    change = "request devices that are available on the same node"
    return replace(explanation, verdict="waiting", summary=summary, change=change)


def _allocate_in_order(
    cluster: ClusterState, claims: Sequence[ResourceClaim], node: Node
) -> list[ClusterState] | None:
    """Return the cluster state before each allocation, or None if the node lacks devices."""
    states = []
    for claim in claims:
        states.append(cluster)
        allocation = claim.status.allocation
        if allocation is not None:
            selector = allocation.node_selector
            if selector is not None and not selector.matches(node.name, node.labels):
                return None
            continue
        if not class_names(claim) <= cluster.classes.keys():
            return None
        outcome = allocate(cluster, claim, node)
        if outcome.devices is None:
            return None
        if claim is claims[-1]:
            break
        allocation = AllocationResult(DeviceAllocationResult(outcome.devices))
        allocated = replace(claim, status=replace(claim.status, allocation=allocation))
        others = (other for other in cluster.claims if other is not claim)
        cluster = replace(cluster, claims=(*others, allocated))
    return states
