"""The scheduler's allocation algorithm, for one claim on one node.

It is a first fit with backtracking, in the order of requests, pools and slices. A selector that
fails on a device which the search reaches aborts the allocation.
Rules: k8s.io/dynamic-resource-allocation/structured/internal/incubating at v0.37.

The search is exponential at worst. The scheduler stops it after ten seconds; this module counts
steps instead, so that its answers are the same on every machine. A step is one check of a device:
of its selectors, or of one constraint, capacity or counter. The first pass over a node's devices is
free, because an explanation lists them anyway. At the first dead end, `_shortage` tries to prove
that there is no solution. All further steps count towards one limit for all claims and nodes.
"""

from __future__ import annotations

import math
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass, field, replace
from fractions import Fraction
from functools import lru_cache
from itertools import accumulate

from draplugin.api import ResourceClaim
from draplugin.api._codec import QuantityText, encode
from draplugin.api._quantity import QuantityError
from draplugin.api.claim import DeviceConstraint, RequestOption, RequestSpec
from draplugin.api.slice import DeviceAttribute

from . import _shortage
from . import _usage as usage
from ._cluster import ClusterState, Node
from ._matching import AllocatedDevice, untolerated_taint
from ._pools import OfferedDevice, Pool, pool_view, pools
from ._usage import Amounts, Counters, Usage

#: The maximum number of devices that can be allocated to one claim.
MAX_DEVICES = 32
MAX_STEPS = 500_000
# The steps that are free in each search, so that one hard claim does not prevent the answers for
# easy claims. They take about as long as the preparation of the search.
_ORDINARY_STEPS = 100
# The first check of a device, and arithmetic with an amount, take as long as this many steps.
_FIRST_CHECK = 5
_AMOUNT = 5
# The `error` of an outcome whose search has reached the limit.
GAVE_UP = "there are too many combinations of devices to try"

_Values = frozenset[tuple[str, object]]
# For each constraint, the values that all chosen devices have (matchAttribute) or that any of them
# has (distinctAttribute). None means that no chosen device is subject to the constraint.
_Seen = tuple[_Values | None, ...]


class AllocationError(Exception):
    """The scheduler aborts the allocation on every node, for example if a selector fails."""


class StepLimitError(Exception):
    """The searches have taken more than MAX_STEPS steps."""


class _HopelessError(Exception):
    """The search has reached a request that cannot get its devices."""


@dataclass(frozen=True, slots=True)
class Outcome:
    """The result of an allocation on one node.

    `devices` is None if the claim does not fit on the node. `error` is set if the scheduler aborts
    the allocation, or if the search has reached its limit of steps. `failed_request` names the
    first request without devices.
    """

    node: Node
    devices: tuple[AllocatedDevice, ...] | None = None
    error: str = ""
    failed_request: str = ""


@dataclass(frozen=True, slots=True)
class _Claimed:
    """What a request would consume of a device, and the device's values for each constraint."""

    capacity: Amounts
    counters: Counters
    # None stands for a constraint that does not apply to the request.
    values: _Seen


@dataclass(frozen=True, slots=True)
class _Demand:
    """What one option of a request needs: `count` matching devices, or exactly `devices`.

    `devices` is set only for the allocation mode All. Devices are identified by their position.
    """

    option: RequestOption
    count: int
    devices: tuple[int, ...] | None = None
    # A cache of `_Search._claimed`.
    claimed: dict[int, _Claimed | None] = field(default_factory=dict)


def allocate(cluster: ClusterState, claim: ResourceClaim, node: Node) -> Outcome:
    """Simulate the allocation of the claim on the node, ignoring any allocation that it has."""
    return _outcome(cluster, claim, node, pools(cluster, node))


def would_fit(cluster: ClusterState, variant: ResourceClaim, node: Node) -> bool:
    """Return whether a changed claim fits on the node. Raises StepLimitError.

    The first pass counts towards the limit too, because a claim has many variants.
    """
    node_pools = pools(cluster, node)
    devices = sum(len(pool.devices) for pool in node_pools)
    checks = len(variant.spec.devices.options) + len(variant.spec.devices.constraints)
    _spend(cluster, _ORDINARY_STEPS + _FIRST_CHECK * checks * devices)
    outcome = _outcome(cluster, variant, node, node_pools)
    if outcome.error == GAVE_UP:
        raise StepLimitError
    return bool(outcome.devices)


def _spend(cluster: ClusterState, steps: int) -> None:
    spent = cluster.steps["all"] = cluster.steps.get("all", 0) + steps
    if spent > MAX_STEPS:
        raise StepLimitError


def _outcome(
    cluster: ClusterState, claim: ResourceClaim, node: Node, node_pools: list[Pool]
) -> Outcome:
    """Search once for all nodes that can access the same devices."""
    key = (id(claim), pool_view(node_pools))
    # The cache keeps the claim, so that no other claim can get its ID.
    searched, outcome = cluster.outcomes.get(key, (None, None))
    if searched is not claim:
        search = _Search(cluster, claim, node, Usage.besides(cluster, claim))
        try:
            search.prepare(node_pools)
            outcome = search.run()
        except (AllocationError, QuantityError) as error:
            outcome = Outcome(node, error=str(error), failed_request=search.failed_request)
        cluster.outcomes[key] = (claim, outcome)
    assert isinstance(outcome, Outcome)
    return replace(outcome, node=node)


@dataclass(slots=True)
class _Search:
    cluster: ClusterState
    claim: ResourceClaim
    node: Node
    usage: Usage
    failed_request: str = ""
    # The devices of usable pools, in the order in which the scheduler tries them.
    devices: list[OfferedDevice] = field(default_factory=list)
    # For each request, its options in order of preference.
    demands: list[list[_Demand]] = field(default_factory=list)
    chosen: list[tuple[_Demand, int]] = field(default_factory=list)
    # Chosen devices that cannot be shared.
    exclusive: set[int] = field(default_factory=set)
    # What is left of the shared counters, before the search and with the chosen devices.
    initial_counters: Counters = field(default_factory=dict)
    counters: Counters = field(default_factory=dict)
    # The steps since the first dead end, or None before it.
    steps: int | None = None
    # The furthest request that the search reached.
    last_request: int = 0
    # The first request that provably cannot get its devices.
    hopeless: int | None = None

    def prepare(self, node_pools: list[Pool]) -> None:
        """Determine how many devices each request needs and, for mode All, which ones."""
        usable = [pool for pool in node_pools if not pool.problem]
        self.devices = [offered for pool in usable for offered in pool.devices]
        self.initial_counters = usage.available_counters(usable, self.usage)
        self.counters = dict(self.initial_counters)
        for request in self.claim.spec.devices.requests:
            self.failed_request = request.name
            options = request.options
            self.demands.append([self._demand(option, node_pools) for option in options])
        self.failed_request = ""

    def _demand(self, option: RequestOption, node_pools: list[Pool]) -> _Demand:
        if option.spec.device_class_name not in self.cluster.classes:
            raise AllocationError(f"DeviceClass {option.spec.device_class_name} does not exist")
        if option.spec.allocation_mode != "All":
            return _Demand(option, option.spec.count or 1)
        for pool in node_pools:
            if pool.problem:
                raise AllocationError(
                    f"request {option.name} needs all devices, but pool {pool.driver}/{pool.name}"
                    f" is {pool.problem}"
                )
        # Devices in use are included: they make the allocation fail later.
        devices = tuple(
            position
            for position, offered in enumerate(self.devices)
            if self._matches(offered, option)
            and _is_large_enough(self.cluster, offered, option.spec)
        )
        return _Demand(option, len(devices), devices)

    def run(self) -> Outcome:
        """Search for devices for all requests."""
        requests = self.claim.spec.devices.requests
        try:
            if self._allocate_request(0, (None,) * len(self.claim.spec.devices.constraints)):
                chosen = (
                    _result(self.cluster, demand.option, self.devices[at])
                    for demand, at in self.chosen
                )
                return Outcome(self.node, tuple(chosen))
        except (_HopelessError, StepLimitError):
            if self.hopeless is None:
                return Outcome(self.node, error=GAVE_UP)
            self.last_request = self.hopeless
        return Outcome(self.node, failed_request=requests[self.last_request].name)

    def _allocate_request(self, index: int, seen: _Seen) -> bool:
        if index == len(self.demands):
            return True
        self.last_request = max(self.last_request, index)
        return any(self._allocate(index, demand, 0, 0, seen) for demand in self.demands[index])

    def _allocate(self, index: int, demand: _Demand, done: int, start: int, seen: _Seen) -> bool:
        """Allocate the remaining devices of a demand and all later requests.

        Returns whether that succeeded. `index` is the position of the request, `done` the number of
        devices that the demand already has, and `start` the position of the first device to try. If
        the rest of the search fails with a device, the next device is tried.
        """
        self._count(1)
        if demand.devices == ():
            return False
        if done >= demand.count:
            if self._allocate_request(index + 1, seen):
                return True
            self._at_dead_end()
            return False
        if demand.count - done > MAX_DEVICES - len(self.chosen):
            return False
        is_all = demand.devices is not None
        positions = demand.devices[done : done + 1] if demand.devices else None
        for position in positions or range(start, len(self.devices)):
            self._count(1)
            claimed = None if position in self.exclusive else self._claimed(demand, position)
            if claimed is None or not self._has_room(position, claimed):
                continue
            narrowed = self._narrowed(seen, claimed.values)
            if narrowed is None and is_all:
                raise AllocationError(
                    f"request {demand.option.name} needs all devices, but a constraint excludes"
                    f" {self.devices[position].id}"
                )
            if narrowed is None:
                continue
            self._consume(position, claimed)
            self.chosen.append((demand, position))
            if self._allocate(index, demand, done + 1, position + 1, narrowed):
                return True
            self.chosen.pop()
            self._consume(position, claimed, -1)
            self._at_dead_end()
        return False

    def _count(self, steps: int) -> None:
        if self.steps is not None:
            self.steps += steps
            if self.steps > _ORDINARY_STEPS:
                _spend(self.cluster, steps)

    def _at_dead_end(self) -> None:
        if self.steps is None:
            self.steps = 0
            self.hopeless = min(self._without_devices(), default=None)
        # The search goes on until it has reached that request, because an earlier one may fail.
        if self.hopeless is not None and self.last_request >= self.hopeless:
            raise _HopelessError

    def _claimed(self, demand: _Demand, position: int) -> _Claimed | None:
        """Return what the demand would consume of a device, or None if it can never have it."""
        if position not in demand.claimed:
            demand.claimed[position] = self._examine(demand.option, self.devices[position])
        return demand.claimed[position]

    def _examine(self, option: RequestOption, offered: OfferedDevice) -> _Claimed | None:
        device = offered.device
        spec = option.spec
        is_used = offered.id in self.usage.claims and not getattr(spec, "admin_access", None)
        if is_used or not self._matches(offered, option):
            return None
        capacity = usage.required_on_server(self.cluster, offered, spec)
        of_others = Usage.besides(self.cluster, self.claim).consumed.get(offered.id)
        if capacity is None or not usage.has_capacity(device, capacity, of_others or {}):
            return None
        # Only the first share of a device consumes its counters.
        counters = usage.consumed_counters(offered.id, device) if of_others is None else {}
        if untolerated_taint(device, spec):
            return None
        values = tuple(
            _constrained(constraint, offered) if _applies(constraint, option.name) else None
            for constraint in self.claim.spec.devices.constraints
        )
        return _Claimed(capacity if device.allow_multiple_allocations else {}, counters, values)

    def _matches(self, offered: OfferedDevice, option: RequestOption) -> bool:
        result = self.cluster.match(offered.id, offered.device, option)
        if result.is_error:
            raise AllocationError(f"{result.reason} (device {offered.id})")
        return not result.reason and offered.accessible

    def _has_room(self, position: int, claimed: _Claimed) -> bool:
        """Return whether the devices chosen so far leave enough capacity and counters."""
        self._count(len(claimed.values) + _AMOUNT * (len(claimed.capacity) + len(claimed.counters)))
        offered = self.devices[position]
        if claimed.capacity:
            consumed = self.usage.consumed.get(offered.id, {})
            if not usage.has_capacity(offered.device, claimed.capacity, consumed):
                return False
        needed = self._needed_counters(position, claimed)
        return all(self.counters.get(key, 0) >= number for key, number in needed.items())

    def _consume(self, position: int, claimed: _Claimed, sign: int = 1) -> None:
        """Mark a device that is not in `chosen` as used; `sign` -1 undoes that."""
        offered = self.devices[position]
        if offered.device.allow_multiple_allocations:
            self.usage.consume(offered.id, claimed.capacity, sign)
        elif sign > 0:
            self.exclusive.add(position)
        else:
            self.exclusive.remove(position)
        for key, number in self._needed_counters(position, claimed).items():
            self.counters[key] = self.counters.get(key, Fraction(0)) - sign * number

    def _needed_counters(self, position: int, claimed: _Claimed) -> Counters:
        """Return the counters that a device consumes, or none if a share of it is chosen."""
        has_share = claimed.counters and any(other == position for _, other in self.chosen)
        return {} if has_share else claimed.counters

    def _narrowed(self, seen: _Seen, values: _Seen) -> _Seen | None:
        """Return `seen` with one more device, or None if its values violate a constraint."""
        narrowed = list(seen)
        for index, constraint in enumerate(self.claim.spec.devices.constraints):
            own = values[index]
            before = seen[index]
            if own is None:
                continue
            if before is None:
                narrowed[index] = own
            elif constraint.match_attribute is not None:
                narrowed[index] = own & before
            else:
                narrowed[index] = own | before if own.isdisjoint(before) else None
            if not own or not narrowed[index]:
                return None
        return tuple(narrowed)

    def _without_devices(self) -> Iterator[int]:
        """Yield requests that provably cannot get their devices."""
        needs: list[_shortage.Need] = []
        # The proof ends before a request on which the scheduler may abort.
        with suppress(AllocationError, QuantityError):
            for need in map(self._need, range(len(self.demands))):
                needs.append(need)  # noqa: PERF402 - the needs before an error are kept
        for index, total in enumerate(accumulate(need.number for need in needs)):
            if total > MAX_DEVICES:
                yield index
                del needs[index:]
                break
        shared = {
            position
            for position, offered in enumerate(self.devices)
            if offered.device.allow_multiple_allocations or offered.id in self.usage.consumed
        }
        constraints = map(self._constraint, self.claim.spec.devices.constraints)
        yield from _shortage.without_devices(needs, shared, constraints)
        if self.counters and not shared:
            consumption = [
                usage.consumed_counters(offered.id, offered.device) for offered in self.devices
            ]
            yield from _shortage.without_counters(needs, consumption, self.initial_counters)

    def _need(self, index: int) -> _shortage.Need:
        """Return what a request needs at least, whichever of its options is used."""
        counts = []
        devices: set[int] = set()
        for demand in self.demands[index]:
            if demand.devices and self.claim.spec.devices.constraints:
                raise AllocationError("a constraint may exclude one of all devices")
            positions = range(len(self.devices)) if demand.devices is None else demand.devices
            usable = {position for position in positions if self._claimed(demand, position)}
            if demand.devices != () and len(usable) >= demand.count:
                counts.append(max(demand.count, 0))
                devices |= usable
        return _shortage.Need(index, min(counts, default=1), frozenset(devices))

    def _constraint(self, constraint: DeviceConstraint) -> _shortage.Constraint:
        requests = {
            index
            for index, demands in enumerate(self.demands)
            if all(_applies(constraint, demand.option.name) for demand in demands)
        }
        values = [_constrained(constraint, offered) for offered in self.devices]
        return _shortage.Constraint(constraint.match_attribute is not None, requests, values)


def _result(
    cluster: ClusterState, option: RequestOption, offered: OfferedDevice
) -> AllocatedDevice:
    """Return the device as the scheduler would write it into the status of the claim."""
    spec = option.spec
    shared = offered.device.allow_multiple_allocations
    capacity = usage.required_on_server(cluster, offered, spec) if shared else None
    return AllocatedDevice(
        *(option.name, offered.id.driver, offered.id.pool, offered.id.device),
        admin_access=getattr(spec, "admin_access", None),
        tolerations=spec.tolerations,
        share_id="shared" if shared else None,
        # Rounded up to whole units, so that the next claim is not promised too much.
        consumed_capacity={
            name: QuantityText(math.ceil(amount)) for name, amount in (capacity or {}).items()
        },
    )


def _is_large_enough(cluster: ClusterState, offered: OfferedDevice, spec: RequestSpec) -> bool:
    """Return whether the device could provide the requested capacities if it were unused."""
    capacity = usage.required_on_server(cluster, offered, spec)
    return capacity is not None and usage.has_capacity(offered.device, capacity, {})


def _applies(constraint: DeviceConstraint, name: str) -> bool:
    """Return whether a constraint applies to the request or `request/subrequest` with this name."""
    names = constraint.requests
    return not names or name in names or name.partition("/")[0] in names


def _constrained(constraint: DeviceConstraint, offered: OfferedDevice) -> _Values:
    """Return the values that a device has for the attribute of a constraint."""
    name = constraint.match_attribute or constraint.distinct_attribute or ""
    return _values(_attribute(offered, name))


def _attribute(offered: OfferedDevice, name: str) -> DeviceAttribute | None:
    """Find an attribute by its qualified name; a slice may omit the driver's own domain."""
    attributes = offered.device.attributes
    if name in attributes:
        return attributes[name]
    domain, _, rest = name.partition("/")
    return attributes.get(rest) if domain == offered.id.driver else None


@lru_cache(maxsize=1024)
def _values(attribute: DeviceAttribute | None) -> _Values:
    """Return the values of an attribute as a set of (type, value) pairs.

    Constraints compare sets, and a single value counts as a list with one item (attributeAsSet in
    Kubernetes).
    """
    return frozenset(
        (kind.removesuffix("s"), value)
        for kind, given in (encode(attribute) if attribute else {}).items()
        for value in (given if isinstance(given, list) else [given])
    )
