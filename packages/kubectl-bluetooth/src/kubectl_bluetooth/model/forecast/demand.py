"""Collects what the next pods of a workload ask for, and finds what they would get."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace

from ..devices.ownership import not_reserved_for_others
from ..kinds.claims import DeviceRequest, Devices
from ..kinds.pods import ClaimEntry
from ..programs.program import PodClaim, Program, our_claims
from ..state.cluster import ClusterState, Controller
from ..workloads import OWN_CLAIM, Workload
from . import placement
from .allocation import Allocation, Option, Request, allocate, parse, unmodelled
from .matching import may_be_ours


@dataclass(frozen=True)
class Demand:
    """The controllers that the next pods of a workload ask for, and their possible nodes."""

    # The `devices` field of each claim.
    claims: Sequence[Devices]
    # The requests of the first pod.
    requests: Sequence[Request]
    # The requests of each further pod. A claim without a template serves all pods at once.
    further_requests: Sequence[Request]
    # The claims without a template, as namespace/name.
    standing_claims: Sequence[str]
    # The nodes with controllers on which the pods can run.
    nodes: Sequence[str]
    # A part of the claims that is not imitated, such as "constraints". Usually empty.
    unmodelled: str

    @classmethod
    def of(cls, cluster: ClusterState, program: Program, instead: Devices | None = None) -> Demand:
        """Collect the requests of a workload's next pod.

        `instead` is the `devices` field of a claim that replaces the claim which `use` has added.
        """
        pod = program.model_pod
        claims = list(our_claims(cluster, pod))
        if instead is not None:
            claims = [claim for claim in claims if claim.name != OWN_CLAIM]
            claims.append(PodClaim(ClaimEntry(OWN_CLAIM), instead))
        claims = [_as_admitted(cluster, program.workload.namespace, claim) for claim in claims]
        first: list[Request] = []
        further: list[Request] = []
        standing = []
        for claim in claims:
            if not claim.entry.claim:
                parsed = parse(cluster, claim.devices)
                first += parsed
                further += parsed
            elif claim.claim is not None:
                standing.append(claim.claim.key)
                first += _of_standing_claim(cluster, program.workload, claim)
        fields = [claim.devices for claim in claims]
        reasons = (reason for devices in fields for reason in unmodelled(cluster, devices))
        nodes = placement.possible_nodes(cluster, program)
        return cls(fields, first, further, standing, nodes, next(reasons, ""))

    def pods(
        self, node: str, free: Iterable[str], replicas: int, *, stays_on_node: bool = False
    ) -> list[Allocation]:
        """Return what each pod gets, as long as enough controllers are free.

        The first pod runs on `node`. Each pod takes its best alternative, so one pod for four
        players can leave no gamepad for a second pod. Raises TooManyChoicesError.
        """
        others = [] if stays_on_node or self.standing_claims else self.nodes
        left = frozenset(free)
        served: list[Allocation] = []
        found = allocate(self.requests, node, left)
        while found is not None and len(served) < replicas:
            served.append(found)
            left -= {controller.name for controller in taken(found)}
            tries = (allocate(self.further_requests, name, left) for name in (node, *others))
            found = next((result for result in tries if result is not None), None)
        return served


def taken(*pods: Allocation) -> list[Controller]:
    """Return all controllers that some pods get."""
    return [controller for pod in pods for request in pod for controller in request]


def _as_admitted(cluster: ClusterState, namespace: str, claim: PodClaim) -> PodClaim:
    """Return a claim with the selector that the admission policy for reservations would add."""
    matters = any(controller.is_kept_from(namespace) for controller in cluster.controllers)
    is_new = not claim.entry.claim
    if not (matters and is_new) or cluster.has_reservation_policy is False:
        return claim
    selector = not_reserved_for_others(namespace)

    def admitted(request: DeviceRequest) -> DeviceRequest:
        if not may_be_ours(cluster, request):
            return request
        options = (
            replace(option, selectors=(*option.selectors, selector)) for option in request.options
        )
        return replace(request, options=tuple(options))

    requests = tuple(map(admitted, claim.devices.requests))
    return replace(claim, devices=replace(claim.devices, requests=requests))


def _of_standing_claim(cluster: ClusterState, workload: Workload, claim: PodClaim) -> list[Request]:
    """Return the requests of a claim without a template.

    Such a claim keeps its controllers as long as a pod of another workload uses it.
    """
    assert claim.claim is not None
    users = (pod for pod in cluster.users(claim.claim.key) if pod.is_live)
    if claim.held and any(pod.workload != workload for pod in users):
        return [Request([Option(claim.held, len(claim.held))], "")]
    return parse(cluster, claim.devices)
