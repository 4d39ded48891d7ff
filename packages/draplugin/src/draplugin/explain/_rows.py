"""The table of an explanation, with the state of each device for each request."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass

from draplugin.api import ResourceClaim
from draplugin.api._quantity import QuantityError
from draplugin.api.claim import RequestSpec

from ._allocator import Outcome
from ._cluster import ClusterState, Node
from ._matching import DeviceId, SelectorResult, Status, untolerated_taint
from ._pools import OfferedDevice, distinct_nodes, pools
from ._usage import (
    Counters,
    Usage,
    available_counters,
    consumed_counters,
    has_capacity,
    required_on_server,
)

_LISTED = 5


@dataclass(frozen=True, slots=True)
class Row:
    """One row of an explanation's table: the status of a device for one request on one node.

    `selector` is the expression that the device does not match, if there is one.
    """

    request: str
    node: str
    device: str
    status: Status
    reason: str = ""
    selector: str = ""


def device_rows(
    cluster: ClusterState,
    claim: ResourceClaim,
    nodes: Sequence[Node],
    outcomes: Mapping[str, Outcome],
) -> Iterator[Row]:
    """Yield a Row for each request of the claim and each device that the nodes can access.

    `outcomes` maps each node name to the result of the allocation on that node.
    """
    usage = Usage.of(other for other in cluster.claims if other is not claim)
    distinct = {node.name for node in distinct_nodes(cluster, nodes)}
    for option in claim.spec.devices.options:
        # A device is listed only for the first node, and again for each node that chooses it.
        seen: set[DeviceId] = set()
        for node in nodes:
            devices = outcomes[node.name].devices or ()
            chosen = {DeviceId.of(device) for device in devices if device.request == option.name}
            if not chosen and node.name not in distinct:
                continue
            node_pools = pools(cluster, node)
            offers = [(pool.problem, offered) for pool in node_pools for offered in pool.devices]
            left = available_counters(node_pools, usage)
            for pool_problem, offered in offers:
                place = (option.name, node.name, str(offered.id))
                if offered.id in chosen:
                    yield Row(*place, Status.CHOSEN)
                elif offered.id not in seen:
                    match = cluster.match(offered.id, offered.device, option)
                    row = Row(
                        *place, *_examine(cluster, pool_problem, offered, option.spec, match, usage)
                    )
                    if row.status is Status.AVAILABLE and not _has_counters(offered, left, usage):
                        row = Row(*place, Status.IN_USE, "by the claim of another partition")
                    yield row
                seen.add(offered.id)


def _holders(claims: Sequence[str]) -> str:
    """Return a phrase such as "claim a/one or a/two" for the claims that share a full device."""
    names = sorted(set(claims))
    if len(names) > _LISTED:
        names[_LISTED - 1 :] = [f"one of {len(names) - _LISTED + 1} more"]
    return f"claim {' or '.join(names)}"


def _has_counters(offered: OfferedDevice, left: Counters, usage: Usage) -> bool:
    needed = consumed_counters(offered.id, offered.device).items()
    return offered.id in usage.consumed or all(left.get(key, 0) >= amount for key, amount in needed)


def _examine(
    cluster: ClusterState,
    pool_problem: str,
    offered: OfferedDevice,
    spec: RequestSpec,
    match: SelectorResult,
    usage: Usage,
) -> tuple[Status, str, str]:
    """Return status, reason and selector of a device that is not chosen."""
    claim = usage.claims.get(offered.id)
    taint = untolerated_taint(offered.device, spec)
    if match.reason:
        status = Status.ERROR if match.is_error else Status.NO_MATCH
        return status, match.reason, match.expression
    if pool_problem:
        return Status.BAD_POOL, pool_problem, ""
    if not offered.accessible:
        return Status.OTHER_NODE, "not accessible from this node", ""
    if claim and not getattr(spec, "admin_access", None):
        return Status.IN_USE, f"by claim {claim}", ""
    if taint:
        return Status.TAINTED, taint, ""
    try:
        required = required_on_server(cluster, offered, spec)
        if required is None:
            return Status.TOO_SMALL, "does not have the requested capacities", ""
        if not has_capacity(offered.device, required, {}):
            return Status.TOO_SMALL, "has too little capacity", ""
        if not has_capacity(offered.device, required, usage.consumed.get(offered.id, {})):
            return Status.IN_USE, f"by {_holders(usage.sharers[offered.id])}", ""
    except QuantityError as error:
        return Status.ERROR, str(error), ""
    return Status.AVAILABLE, "", ""
