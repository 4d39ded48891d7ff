"""Suggest the first change that lets a claim be allocated and keeps its pods from being evicted."""

from __future__ import annotations

import json
import re
from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from itertools import chain

from draplugin.api import ResourceClaim
from draplugin.api.claim import (
    DeviceClaim,
    DeviceRequest,
    DeviceSubRequest,
    ExactDeviceRequest,
    RequestOption,
)
from draplugin.api.slice import Device
from draplugin.cel import CompileError, compile_stored

from ._allocator import GAVE_UP, MAX_DEVICES, Outcome, StepLimitError, would_fit
from ._cluster import ClusterState, Node
from ._eviction import Eviction, find_device
from ._matching import DeviceId, Status, untolerated_taint
from ._misspellings import Known, compared, installed, one_line
from ._reach import collisions
from ._rows import Row
from ._selector_findings import mistake_in

#: The advice for a claim that is allocated or can be.
NO_CHANGE = "none"
# What to change if a device matches but is not available, in the order of preference.
_CHANGES = {
    Status.IN_USE: "wait until {claim} is no longer used, or delete its pods",
    Status.TOO_SMALL: "request less capacity in request {row.request}: {row.device} {row.reason}",
    Status.BAD_POOL: "wait until the driver updates pool {pool}, which is {row.reason}",
    Status.OTHER_NODE: "run the pod on a node that can access {row.device}",
}
_FREE = (Status.AVAILABLE, Status.CHOSEN)
_LISTED = 5
SMALLER_SEARCH = (
    "reduce the combinations: merge similar requests into one request with a count, add selectors,"
    " or remove constraints"
)
_MISSING_KEY = re.compile(r"no such key: (\S+)")


def advise(
    cluster: ClusterState, claim: ResourceClaim, outcomes: Sequence[Outcome], rows: Sequence[Row]
) -> str:
    """Return the first change to make; `NO_CHANGE` if the claim can be allocated."""
    aborted = any(outcome.error for outcome in outcomes)
    if not aborted and any(outcome.devices is not None for outcome in outcomes):
        return NO_CHANGE
    failed = {outcome.failed_request for outcome in outcomes if outcome.failed_request}
    relevant = [row for row in rows if row.request.partition("/")[0] in failed] or rows
    if {outcome.error for outcome in outcomes} - {""} == {GAVE_UP}:
        return _failing_selector(cluster, claim, rows) or SMALLER_SEARCH
    remark = ""
    for check in _CHECKS:
        try:
            if change := check(cluster, claim, relevant):
                return change + remark
        except StepLimitError:
            remark = "; explain gave up searching for a more exact suggestion"
    return f"request fewer devices, or devices that are available on the same node{remark}"


def advise_on_evictions(evictions: Sequence[Eviction]) -> str:
    """Return what to change if pods of an allocated claim would be deleted immediately."""
    eviction = next((eviction for eviction in evictions if not eviction.seconds), None)
    if eviction is None:
        return ""
    return _remedy(eviction.taint) or (
        f"in request {eviction.request}, add a toleration with effect: NoExecute for the taint"
        f" {eviction.taint}"
    )


def published_values(cluster: ClusterState, rows: Sequence[Row]) -> Iterator[str]:
    """Yield notes that list the published values of the attributes that the selectors compare.

    Yields nothing unless every row is a device that does not match.
    """
    if any(row.status is not Status.NO_MATCH for row in rows):
        return
    values = Known.of(cluster.slices).values
    selectors = dict.fromkeys(row.selector for row in rows)
    for path in dict.fromkeys(path for selector in selectors for path, _ in compared(selector)):
        if texts := [json.dumps(value, ensure_ascii=False) for value in values.get(path, ())]:
            more = f" and {len(texts) - _LISTED} more" if len(texts) > _LISTED else ""
            yield f"the devices have {path.rpartition('.')[2]} {', '.join(texts[:_LISTED])}{more}"


def count_devices(count: int) -> str:
    """Return a number of devices in words: `1 device`, `2 devices`."""
    return "1 device" if count == 1 else f"{count} devices"


def _missing_class(cluster: ClusterState, claim: ResourceClaim, _: Sequence[Row]) -> str:
    for option in claim.spec.devices.options:
        name = option.spec.device_class_name
        if name not in cluster.classes:
            known = ", ".join(sorted(cluster.classes))
            alternative = (
                f", or use another class in request {option.name}: {known}" if known else ""
            )
            return f"create DeviceClass {name}{alternative}"
    return ""


def _broken_selector(cluster: ClusterState, claim: ResourceClaim, _: Sequence[Row]) -> str:
    for name, expression in chain.from_iterable(map(cluster.selectors, claim.spec.devices.options)):
        try:
            compile_stored(expression)
        except CompileError as error:
            return f"correct {name}: {mistake_in(cluster, expression) or error}"
    return ""


def _failing_selector(cluster: ClusterState, _: ResourceClaim, rows: Sequence[Row]) -> str:
    row = _first(rows, Status.ERROR)
    if row is None:
        return ""
    if mistake := row.selector and mistake_in(cluster, row.selector):
        return f"correct {row.reason.partition(': ')[0]}: {mistake}"
    missing = _MISSING_KEY.search(row.reason)
    if missing is None:
        return f"correct the selector that fails for {row.device}: {row.reason}"
    name = missing[1].rstrip(")")
    return f"check has(...) before a selector reads {name}: {row.device} does not have it"


def _no_devices(cluster: ClusterState, _: ResourceClaim, rows: Sequence[Row]) -> str:
    if rows:
        return ""
    if cluster.slices:
        return "check the node selection of the ResourceSlices: no known node can access a device"
    return "start a DRA driver: there is no ResourceSlice"


def _same_pool_name(cluster: ClusterState, claim: ResourceClaim, _: Sequence[Row]) -> str:
    collision = next(collisions(cluster, claim), "")
    return collision and f"give the pool of each node its own name in the driver: {collision}"


def _unreachable(_: ClusterState, claim: ResourceClaim, rows: Sequence[Row]) -> str:
    """Return advice if a request has too few devices, and no node can reach one that matches."""
    for option in claim.spec.devices.options:
        own = [row for row in rows if row.request == option.name]
        free = Counter(row.node for row in own if row.status in _FREE)
        unreachable = next((row for row in own if not row.node), None)
        if unreachable and max(free.values(), default=0) < (option.spec.count or 1):
            change = "check the node selection of the ResourceSlices"
            if " label " in unreachable.reason:
                change = "correct the labels of a node"
            return f"{change}: no node can reach {unreachable.device}, which {unreachable.reason}"
    return ""


def _too_many(cluster: ClusterState, claim: ResourceClaim, rows: Sequence[Row]) -> str:
    for option in claim.spec.devices.options:
        free = [row for row in rows if row.request == option.name and row.status in _FREE]
        by_node = Counter(row.node for row in free)
        available = min(max(by_node.values(), default=0), MAX_DEVICES)
        count = option.spec.count
        if available < (count or 1) <= _obtainable(option, rows):
            # A later check advises how to get all the devices that the user has asked for.
            continue
        reason = "no node has more available"
        if any(resource_slice.spec.shared_counters for resource_slice in cluster.slices):
            nodes = [node for node in cluster.known_nodes() if node.name in by_node]
            counts = range(min(available, count or 1), 0, -1)
            fitting = next(
                (number for number in counts if _fits(cluster, claim, option, number, nodes)), 0
            )
            if fitting < min(available, count or 1):
                available = fitting
                reason = "more partitions would exceed their shared counters"
        if 0 < available < (count or 1):
            return f"request at most {count_devices(available)} in request {option.name}: {reason}"
    return ""


def _obtainable(option: RequestOption, rows: Sequence[Row]) -> int:
    """Return the most matching devices on any one node, including tainted and used devices."""
    states = (*_FREE, Status.TAINTED, Status.IN_USE, Status.BAD_POOL)
    nodes = Counter(row.node for row in rows if row.request == option.name and row.status in states)
    return min(max(nodes.values(), default=0), MAX_DEVICES)


def _fits(
    cluster: ClusterState, claim: ResourceClaim, option: RequestOption, count: int, on: list[Node]
) -> bool:
    """Return whether any node in `on` can allocate `count` devices for this option alone."""
    name = option.name.partition("/")[0]
    spec = replace(option.spec, count=count)
    request = DeviceRequest(
        name,
        exactly=spec if isinstance(spec, ExactDeviceRequest) else None,
        first_available=(spec,) if isinstance(spec, DeviceSubRequest) else (),
    )
    alone = replace(claim, spec=replace(claim.spec, devices=DeviceClaim(requests=(request,))))
    return any(would_fit(cluster, alone, node) for node in on)


def _tainted(cluster: ClusterState, claim: ResourceClaim, rows: Sequence[Row]) -> str:
    """Return advice for a device that is excluded by taints, or an empty string.

    The advice is to add tolerations, unless the driver knows a remedy for each tainted device. It
    names all untolerated taints of the device, because tolerating only one of two changes nothing.
    """
    specs = dict(claim.spec.devices.options)
    remedy = ""
    for row in (row for row in rows if row.status is Status.TAINTED):
        device = _device(cluster, row)
        alone = (replace(device, taints=(taint,)) for taint in device.taints)
        taints = [
            text for variant in alone if (text := untolerated_taint(variant, specs[row.request]))
        ]
        remedies = list(filter(None, map(_remedy, taints)))
        if not remedies:
            return (
                f"add a toleration for {' and for '.join(taints or [row.reason])} to request"
                f" {row.request}, or wait until the taint is removed"
            )
        remedy = remedy or f"{remedies[0]} ({row.device})"
    return remedy


def _remedy(taint: str) -> str:
    key = re.split("[=:]", taint)[0]
    return next(
        (spelling.remedies[key] for spelling in installed().values() if key in spelling.remedies),
        "",
    )


def _unknown_capacity(cluster: ClusterState, claim: ResourceClaim, rows: Sequence[Row]) -> str:
    """Return advice if a request names a capacity that no matching device has, or else "".

    The scheduler compares the names as text, so `cpu` is not the same as `DRIVER/cpu`.
    """
    for name, spec in claim.spec.devices.options:
        matching = [
            row for row in rows if row.request == name and row.status is not Status.NO_MATCH
        ]
        if spec.capacity and matching:
            known = {capacity for row in matching for capacity in _device(cluster, row).capacity}
            drivers = {row.device.partition("/")[0] for row in matching}
            aliases = {
                alias
                for driver in (drivers if cluster.server >= (1, 38) else ())
                for capacity in known
                for alias in (f"{driver}/{capacity}", capacity.removeprefix(f"{driver}/"))
            }
            if unknown := spec.capacity.requests.keys() - known - aliases:
                other = f", or replace it with {' or '.join(sorted(known))}" if known else ""
                return f"in request {name}, remove the capacity {min(unknown)}{other}"
    return ""


def _device(cluster: ClusterState, row: Row) -> Device:
    driver, *pool, name = row.device.split("/")
    return find_device(cluster, DeviceId(driver, "/".join(pool), name)) or Device()


def _unavailable(_: ClusterState, __: ResourceClaim, rows: Sequence[Row]) -> str:
    for status, change in _CHANGES.items():
        row = _first(rows, status)
        if row is not None:
            pool = row.device.rpartition("/")[0]
            claim = row.reason.removeprefix("by ")
            return change.format(row=row, pool=pool, claim=claim)
    return ""


def _no_match(cluster: ClusterState, __: ResourceClaim, rows: Sequence[Row]) -> str:
    if not rows or any(row.status is not Status.NO_MATCH for row in rows):
        return ""
    # The selectors of a request are evaluated after the selectors of its class, so the devices that
    # fail there come closest to matching.
    counts = Counter((row.reason, row.selector, row.request) for row in rows)
    (reason, expression, _request), count = max(
        counts.items(), key=lambda item: (" of request " in item[0][0], item[1])
    )
    selector = reason.removesuffix(" is false")
    text = mistake_in(cluster, expression) or one_line(expression)
    return f"change {selector}, which is false for {count_devices(count)}: {text}"


def _constraints(cluster: ClusterState, claim: ResourceClaim, rows: Sequence[Row]) -> str:
    """Return advice to relax the constraint that prevents the allocation, or an empty string.

    If removing a single constraint is not enough but removing all is, the advice names all of them.
    """
    constraints = claim.spec.devices.constraints
    if not constraints:
        return ""
    with_devices = {row.node for row in rows if row.status is Status.AVAILABLE}
    nodes = [node for node in cluster.known_nodes() if node.name in with_devices]
    for removed in (*zip(constraints), constraints):
        kept = tuple(constraint for constraint in constraints if constraint not in removed)
        spec = replace(claim.spec, devices=replace(claim.spec.devices, constraints=kept))
        relaxed = replace(claim, spec=spec)
        if any(would_fit(cluster, relaxed, node) for node in nodes):
            names = " and ".join(
                f"matchAttribute {constraint.match_attribute}"
                if constraint.match_attribute
                else f"distinctAttribute {constraint.distinct_attribute}"
                for constraint in removed
            )
            return f"remove or relax the constraint {names}: no combination of devices meets it"
    return ""


def _first(rows: Sequence[Row], status: Status) -> Row | None:
    return next((row for row in rows if row.status is status), None)


# The checks that give advice, in the order in which their problems have to be solved.
_CHECKS: tuple[Callable[[ClusterState, ResourceClaim, Sequence[Row]], str], ...] = (
    *(_missing_class, _broken_selector, _failing_selector, _same_pool_name, _no_devices),
    *(_unreachable, _too_many, _constraints, _tainted, _unknown_capacity, _unavailable, _no_match),
)
