"""Explain an allocation: the devices of each node, the configuration, and what to change."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import asdict, dataclass, replace
from typing import Any

from draplugin.api import ResourceClaim
from draplugin.api._codec import encode
from draplugin.api.claim import DeviceAllocationConfiguration

from . import _advice as advice
from . import _allocator as allocator
from . import _placement as placement
from . import _reach
from ._allocator import GAVE_UP, Outcome, allocate
from ._cluster import ClusterState, Node, Pod, claim_key
from ._configuration import expected_configuration, stored_configuration
from ._eviction import Eviction, evictions
from ._extended import is_extended
from ._matching import DeviceId, Status
from ._placement import candidate_nodes
from ._rows import Row, device_rows

__all__ = [
    "Explanation",
    "RequestSummary",
    "candidate_nodes",
    "class_names",
    "explain",
    "explain_on",
]

_IMMUTABLE = (
    "the API server refuses changes to a claim or its template; delete it and its pods, and create"
    " them again"
)
_UNKNOWN = "the verdict is unknown, because the labels of the nodes decide, and no Node is known"
_SHOW_NODES = "add the Node objects to the files, or run explain as a user who may list Nodes"


@dataclass(frozen=True, slots=True)
class RequestSummary:
    """What a request asks for: `mode` is `ExactCount`, for `count` devices, or `All`."""

    request: str
    device_class: str
    mode: str
    count: int

    def __str__(self) -> str:
        number = "all devices" if self.mode == "All" else advice.count_devices(self.count)
        return f"{self.request}: {number} of class {self.device_class}"


@dataclass(frozen=True, slots=True)
class Explanation:
    """Why a claim is allocated, can be allocated, or cannot.

    * `verdict`: `allocated`, `possible`, `waiting`, or `error` if the scheduler aborts or the
      search has reached its limit. It is `unknown` if the labels of nodes decide, and there are no
      Node objects. A claim whose pod the scheduler has refused is `waiting`.
    * `summary`: the verdict with its reason, such as `can be allocated on node n1: ...`.
    * `change`: the first thing to change, `none` if nothing has to.
    * `node`: the node on which a `possible` claim would be allocated.
    * `evictions`: taints for which the pods of the claim are deleted although it has devices.
    """

    claim: str
    verdict: str
    summary: str
    change: str
    node: str = ""
    rows: tuple[Row, ...] = ()
    configuration: tuple[DeviceAllocationConfiguration, ...] = ()
    notes: tuple[str, ...] = ()
    evictions: tuple[Eviction, ...] = ()
    requests: tuple[RequestSummary, ...] = ()

    def as_json(self) -> dict[str, Any]:
        """Return the explanation as a JSON object."""
        return {**asdict(self), "configuration": encode(self.configuration)}


def explain(cluster: ClusterState, claim: ResourceClaim, pod: Pod | None = None) -> Explanation:
    """Explain the allocation of a claim; with `pod`, only on nodes where that pod can run."""
    return explain_on(cluster, claim, pod, candidate_nodes(cluster, pod))


def explain_on(
    cluster: ClusterState, claim: ResourceClaim, pod: Pod | None, nodes: Sequence[Node]
) -> Explanation:
    """Explain the allocation of a claim on these nodes."""
    return unless_unscheduled(cluster, claim, pod, simulate(cluster, claim, pod, nodes))


def unless_unscheduled(
    cluster: ClusterState, claim: ResourceClaim, pod: Pod | None, explanation: Explanation
) -> Explanation:
    """Withdraw a success if the scheduler, which knows more causes, has refused the pod."""
    obstacle = placement.unscheduled(cluster, claim, pod) if succeeds(explanation) else None
    if obstacle is None:
        return explanation
    summary = f"{explanation.summary}; but {obstacle.reason}"
    if explanation.verdict == "possible":
        summary = (
            f"is not allocated: {obstacle.reason}, although node {explanation.node} seems to have"
            " the devices"
        )
    return replace(explanation, verdict="waiting", summary=summary, change=obstacle.change, node="")


def succeeds(explanation: Explanation) -> bool:
    return explanation.verdict in ("allocated", "possible")


def simulate(
    cluster: ClusterState, claim: ResourceClaim, pod: Pod | None, nodes: Sequence[Node]
) -> Explanation:
    """Explain an allocation from the objects alone, whatever the scheduler has decided."""
    if claim.status.allocation is not None:
        explanation = _explain_allocated(cluster, claim, pod, nodes)
    else:
        explanation = _explain_pending(cluster, claim, nodes)
    obstacle = next(placement.obstacles(claim, pod, nodes), None)
    if obstacle is None and pod is not None and explanation.verdict == "waiting":
        obstacle = _excluded_node(cluster, claim, pod, has_nodes=bool(nodes))
    if obstacle is not None:
        what = (
            "cannot be allocated"
            if claim.status.allocation is None
            else "is allocated, but not usable"
        )
        summary = f"{what}: {obstacle.reason}"
        explanation = replace(
            explanation, verdict="waiting", summary=summary, change=obstacle.change, node=""
        )
    notes = (*explanation.notes, *placement.notes(cluster, claim, pod))
    if pod and pod.is_created and re.search("nodeSelector|nodeAffinity", explanation.change):
        notes += ("the API server refuses this change to a pod; create the pod again",)
    if is_extended(claim) and "add a toleration" in explanation.change:
        change = "an extended resource tolerates no taint, so use a claim instead, and "
        explanation = replace(explanation, change=change + explanation.change)
    elif claim.metadata.uid and re.search(r"\b(request|constraint) ", explanation.change):
        notes += (_IMMUTABLE,)
    requests = [
        RequestSummary(name, spec.device_class_name, spec.allocation_mode, spec.count)
        for name, spec in claim.spec.devices.options
    ]
    return replace(explanation, requests=tuple(requests), notes=notes)


def _excluded_node(
    cluster: ClusterState, claim: ResourceClaim, pod: Pod, *, has_nodes: bool
) -> placement.Obstacle | None:
    """Return why the pod cannot run on a node that has the devices, or on any node at all."""
    allocation = claim.status.allocation
    excluded = [
        (node, why) for node in cluster.known_nodes() if (why := placement.exclusion(pod, node))
    ]
    for node, why in excluded:
        if allocation is None:
            has_devices = allocate(cluster, claim, node).devices is not None
        else:
            selector = allocation.node_selector
            has_devices = selector is None or selector.matches(node.name, node.labels)
        if has_devices:
            return why._replace(reason=f"{why.reason}, and no other node has the devices")
    return excluded[0][1] if excluded and not has_nodes else None


def _explain_pending(
    cluster: ClusterState, claim: ResourceClaim, nodes: Sequence[Node]
) -> Explanation:
    if not nodes:
        return Explanation(claim_key(claim), "waiting", "cannot be allocated on any node", "")
    missing = sorted(class_names(claim) - set(cluster.classes))
    if missing:
        # For the scheduler this is not an error: it tries again when a class is created.
        summary = f"cannot be allocated: missing DeviceClass {', '.join(missing)}"
        change = advice.advise(cluster, claim, (), ())
        return Explanation(claim_key(claim), "waiting", summary, change)
    outcomes = {node.name: allocate(cluster, claim, node) for node in nodes}
    rows = tuple(device_rows(cluster, claim, nodes, outcomes))
    # The verdict depends on the chosen devices, or else on those that no node can reach.
    decisive = [row for row in rows if row.status is Status.CHOSEN]
    if all(outcome.devices is None for outcome in outcomes.values()):
        decisive = list(_reach.unreachable_rows(cluster, claim))
        replaced = {(row.request, row.device) for row in decisive}
        rows = (*(row for row in rows if (row.request, row.device) not in replaced), *decisive)
    explanation = _explain_outcomes(cluster, claim, outcomes, rows)
    if explanation.verdict != "error" and _reach.needs_unknown_labels(cluster, decisive):
        explanation = replace(
            explanation, verdict="unknown", summary=_UNKNOWN, change=_SHOW_NODES, node=""
        )
    notes = (*_notes(cluster, claim), *_reach.collisions(cluster, claim))
    if explanation.verdict == "waiting":
        notes += tuple(advice.published_values(cluster, rows))
    return replace(explanation, rows=rows, notes=notes)


def _explain_outcomes(
    cluster: ClusterState,
    claim: ResourceClaim,
    outcomes: Mapping[str, Outcome],
    rows: tuple[Row, ...],
) -> Explanation:
    change = advice.advise(cluster, claim, tuple(outcomes.values()), rows)
    failed = (outcome for outcome in outcomes.values() if outcome.error)
    aborted = min(failed, key=lambda outcome: outcome.error == GAVE_UP, default=None)
    possible = next((outcome for outcome in outcomes.values() if outcome.devices is not None), None)
    if aborted is not None or possible is None:
        verdict = "waiting" if aborted is None else "error"
        configuration = tuple(expected_configuration(claim, cluster.classes, ()))
        return Explanation(
            *(claim_key(claim), verdict, _refusal(outcomes, aborted), change),
            configuration=configuration,
        )
    devices = possible.devices or ()
    names = ", ".join(f"{device.request}: {DeviceId.of(device)}" for device in devices)
    expected = tuple(evictions(cluster, devices))
    return Explanation(
        claim_key(claim),
        "possible",
        f"can be allocated on node {possible.node.name}: {names or 'no devices are requested'}",
        advice.advise_on_evictions(expected) or change,
        possible.node.name,
        configuration=tuple(expected_configuration(claim, cluster.classes, devices)),
        evictions=expected,
    )


def undecided_summary(node: Node) -> str:
    return (
        f"may or may not be allocated: explain gave up on node {node.name} at its limit of"
        f" {allocator.MAX_STEPS:,} steps, because {GAVE_UP}; the scheduler may time out too"
    )


def _refusal(outcomes: Mapping[str, Outcome], aborted: Outcome | None) -> str:
    if aborted is not None and aborted.error == GAVE_UP:
        return undecided_summary(aborted.node)
    if aborted is not None:
        node = aborted.node.name
        return f"cannot be allocated: the scheduler aborts on node {node}: {aborted.error}"
    requests = sorted(
        {outcome.failed_request for outcome in outcomes.values() if outcome.failed_request}
    )
    nodes = f"none of {len(outcomes)} nodes has"
    if len(outcomes) == 1:
        nodes = f"node {next(iter(outcomes))} does not have"
    return f"cannot be allocated: {nodes} the devices for request {', '.join(requests)}"


def _explain_allocated(
    cluster: ClusterState, claim: ResourceClaim, pod: Pod | None, nodes: Sequence[Node]
) -> Explanation:
    allocation = claim.status.allocation
    assert allocation is not None
    results = allocation.devices.results
    rows = tuple(
        Row(result.request, "", str(DeviceId.of(result)), Status.ALLOCATED) for result in results
    )
    summary = f"is allocated: {', '.join(row.device for row in rows) or 'no devices'}"
    verdict = "allocated"
    change = advice.NO_CHANGE
    selector = allocation.node_selector
    is_reachable = selector is None or any(
        _reach.may_select(cluster, selector, node) for node in nodes
    )
    if pod is not None and not is_reachable:
        summary += "; the pod cannot run on a node that can access these devices"
        verdict = "waiting"
        change = "delete the pod and the claim, so that the claim is allocated again"
    conditions = [condition for result in results for condition in result.binding_conditions]
    waits = f"the scheduler waits for the binding conditions {', '.join(conditions)}"
    return Explanation(
        *(claim_key(claim), verdict, summary, change),
        rows=rows,
        configuration=tuple(stored_configuration(claim, cluster.classes)),
        notes=(waits,) if conditions else (),
        evictions=tuple(evictions(cluster, results)),
    )


def _notes(cluster: ClusterState, claim: ResourceClaim) -> Iterator[str]:
    for name in sorted(class_names(claim)):
        suitable = cluster.classes[name].spec.suitable_nodes
        if suitable is not None:
            nodes = [
                node.name
                for node in cluster.known_nodes()
                if suitable.matches(node.name, node.labels)
            ]
            yield (
                f"class {name} has suitableNodes, which the scheduler ignores; a control-plane"
                f" controller would use {', '.join(nodes) or 'none of the known nodes'}"
            )


def class_names(claim: ResourceClaim) -> set[str]:
    """Return the names of the classes that a claim requests."""
    return {option.spec.device_class_name for option in claim.spec.devices.options}
