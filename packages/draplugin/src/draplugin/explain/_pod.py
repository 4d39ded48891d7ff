"""Explain the claims of one pod together, because they need different devices on the same node."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from draplugin.api import ResourceClaim
from draplugin.api.claim import AllocationResult, DeviceAllocationResult

from ._advice import SMALLER_SEARCH
from ._allocator import GAVE_UP, StepLimitError, allocate
from ._cluster import ClusterState, Node, Pod
from ._pools import distinct_nodes
from ._reach import may_select
from ._report import (
    Explanation,
    candidate_nodes,
    class_names,
    simulate,
    succeeds,
    undecided_summary,
    unless_unscheduled,
)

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
    nodes = candidate_nodes(cluster, pod)
    usable = (node for node in nodes if all(_can_use(cluster, claim, node) for claim in claims))
    undecided = None
    for node in distinct_nodes(cluster, usable):
        try:
            states = _allocate_in_order(cluster, claims, node)
        except StepLimitError:
            undecided = undecided or node
            continue
        if states is not None:
            return [
                unless_unscheduled(cluster, claim, pod, simulate(state, claim, pod, [node]))
                for state, claim in zip(states, claims, strict=True)
            ]
    explanations = [simulate(cluster, claim, pod, nodes) for claim in claims]
    if all(map(succeeds, explanations)):
        explanations = [_without_common_node(alone, undecided) for alone in explanations]
    if len(explanations) == 1 or undecided:
        return explanations
    return [
        replace(explanation, notes=(*explanation.notes, _EXPLAINED_SEPARATELY))
        for explanation in explanations
    ]


def _without_common_node(explanation: Explanation, undecided: Node | None) -> Explanation:
    if explanation.verdict == "allocated":
        return explanation
    if undecided is not None:
        summary = undecided_summary(undecided)
        return replace(explanation, verdict="error", summary=summary, change=SMALLER_SEARCH)
    summary = "cannot be allocated on the same node as the pod's other claims"
    change = "request devices that are available on the same node"
    return replace(explanation, verdict="waiting", summary=summary, change=change)


def _can_use(cluster: ClusterState, claim: ResourceClaim, node: Node) -> bool:
    """Return whether the node can access the devices that the claim already has, if any."""
    selector = claim.status.allocation.node_selector if claim.status.allocation else None
    return may_select(cluster, selector, node)


def _allocate_in_order(
    cluster: ClusterState, claims: Sequence[ResourceClaim], node: Node
) -> list[ClusterState] | None:
    """Return the cluster state before each allocation, or None if the node lacks devices.

    Raises StepLimitError.
    """
    states = []
    for claim in claims:
        states.append(cluster)
        if claim.status.allocation is not None:
            continue
        if not class_names(claim) <= cluster.classes.keys():
            return None
        outcome = allocate(cluster, claim, node)
        if outcome.error == GAVE_UP:
            raise StepLimitError
        if outcome.devices is None:
            return None
        if claim is claims[-1]:
            break
        allocation = AllocationResult(DeviceAllocationResult(outcome.devices))
        allocated = replace(claim, status=replace(claim.status, allocation=allocation))
        others = (other for other in cluster.claims if other is not claim)
        cluster = replace(cluster, claims=(*others, allocated))
    return states
