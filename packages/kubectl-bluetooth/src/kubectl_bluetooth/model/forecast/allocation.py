"""Imitates how the scheduler chooses the controllers of one pod on one node.

The scheduler tries the alternatives of each request in their order, and the devices in the order of
the ResourceSlice. It takes an earlier choice back if a later request cannot be served otherwise
(k8s.io/dynamic-resource-allocation, structured/internal/stable/allocator_stable.go).
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from functools import cache
from itertools import combinations
from typing import NamedTuple

from ..claims.selector_mismatch import expressions
from ..kinds.claims import Devices, RequestOption
from ..names import GROUP
from ..selectors import Verdict, verdict
from ..state.cluster import ClusterState, Controller, once_per_state
from .matching import matching, may_be_ours, untolerated

# A tenant can write a claim for which the search would take hours.
_MOST_CHOICES = 20_000


class TooManyChoicesError(Exception):
    """Raised if the controllers can be distributed over the requests in too many ways."""


class Option(NamedTuple):
    """One alternative of a request."""

    # The controllers that match it, free or not, in the order in which they are allocated.
    candidates: Sequence[Controller]
    # The number of controllers, or None for all candidates of the node.
    needed: int | None = 1
    # The names of the candidates with a taint that this alternative does not tolerate.
    tainted: frozenset[str] = frozenset()
    # Whether it has admin access, and therefore takes a controller from nobody.
    only_watches: bool = False


class Request(NamedTuple):
    """One request of a claim, with the parameter `order` that applies to it."""

    alternatives: Sequence[Option]
    order: str


# The controllers that each request of one pod takes.
Allocation = Sequence[Sequence[Controller]]


def parse(cluster: ClusterState, devices: Devices) -> list[Request]:
    """Return the requests for controllers in the `devices` field of a claim."""
    return [
        Request(
            [_option(cluster, option) for option in request.options],
            _order(cluster, devices, request.name),
        )
        for request in devices.requests
        if may_be_ours(cluster, request)
    ]


def unmodelled(cluster: ClusterState, devices: Devices) -> Iterator[str]:
    """Yield a phrase, such as "constraints", for each part of a claim that `allocate` ignores."""
    if devices.has_constraints:
        yield "constraints"
    for request in devices.requests:
        if not may_be_ours(cluster, request):
            continue
        for option in request.options:
            if option.asks_for_capacity:
                yield "a request for capacity"
            verdicts = _verdicts(cluster, option)
            if Verdict.UNKNOWN in verdicts:
                yield "a selector that only the scheduler can evaluate"
            # The scheduler gives up if it tries that device before it has found enough others.
            if Verdict.FAILS in verdicts and Verdict.MATCHES in verdicts:
                yield "a selector that fails for some devices"
            if any(found.may_have_more_taints for found in matching(cluster, option)):
                yield "a request for controllers that a DeviceTaintRule may taint"


@once_per_state
def _verdicts(cluster: ClusterState, option: RequestOption) -> set[Verdict]:
    selectors = expressions(cluster, option)
    return {verdict(selectors, controller.attributes) for controller in cluster.controllers}


def allocate(wanted: Sequence[Request], node: str, free: frozenset[str]) -> Allocation | None:
    """Return what a pod gets on a node if these controllers are free, or None if too few are.

    Raises TooManyChoicesError.
    """
    tried = 0

    @cache
    def serve(first: int, left: frozenset[str]) -> Allocation | None:
        nonlocal tried
        if first == len(wanted):
            return []
        if serve(first + 1, left) is None:
            return None  # the later requests fail even if this request takes nothing
        for choice in _choices(wanted[first], node, left):
            tried += 1
            if tried > _MOST_CHOICES:
                raise TooManyChoicesError
            rest = serve(first + 1, left - {controller.name for controller in choice})
            if rest is not None:
                return [choice, *rest]
        return None

    return serve(0, free)


def _choices(request: Request, node: str, free: frozenset[str]) -> Iterator[Sequence[Controller]]:
    """Yield the sets of controllers that a request can take, in the order of the scheduler."""
    for option in request.alternatives:
        near = [controller for controller in option.candidates if controller.node == node]
        needed = max(len(near), 1) if option.needed is None else option.needed
        tolerated = [controller for controller in near if controller.name not in option.tainted]
        if len(tolerated) < needed:
            continue  # `combinations` would allocate memory for any count that a tenant has written
        if not option.only_watches:
            usable = [controller for controller in tolerated if controller.name in free]
            yield from combinations(usable, needed)
        else:
            yield ()


@once_per_state
def _option(cluster: ClusterState, option: RequestOption) -> Option:
    has_class = option.device_class in cluster.classes
    candidates = matching(cluster, option) if has_class else []
    return Option(
        candidates,
        option.count,
        frozenset(controller.name for controller in candidates if untolerated(controller, option)),
        option.has_admin_access,
    )


def _order(cluster: ClusterState, devices: Devices, request: str) -> str:
    """Return the parameter `order` of one request. The claim overrides its DeviceClasses."""
    of_classes = (block for found in cluster.classes_of(devices) for block in found.config)
    orders = [
        block.order
        for block in (*of_classes, *devices.config)
        if block.driver == GROUP and block.applies_to(request) and block.order
    ]
    return orders[-1] if orders else ""
