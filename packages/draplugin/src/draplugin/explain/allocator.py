"""The scheduler's allocation algorithm, for one claim on one node.

It is a first fit with backtracking, in the order of requests, pools and slices. A selector that
fails on a device which the search reaches aborts the allocation.
Rules: k8s.io/dynamic-resource-allocation/structured/internal/incubating at v0.37.
"""

from __future__ import annotations

import math
from collections.abc import Iterator
from dataclasses import dataclass, field
from fractions import Fraction
from functools import lru_cache, partial
from itertools import islice

from draplugin.api import ResourceClaim
from draplugin.api.claim import DeviceConstraint, RequestOption, RequestSpec
from draplugin.api.codec import QuantityText, encode
from draplugin.api.quantity import QuantityError
from draplugin.api.slice import Device, DeviceAttribute

from . import usage
from .cluster import ClusterState, Node, claim_key
from .matching import AllocatedDevice, DeviceId, untolerated_taint
from .pools import OfferedDevice, Pool, pools
from .usage import Amounts, Counters, Usage

#: The maximum number of devices that can be allocated to one claim.
MAX_DEVICES = 32
# The search is exponential at worst. The scheduler stops it after ten seconds; this module counts
# steps instead. A step is a device that is tried after the search has first backtracked. The first
# _ORDINARY_STEPS on each node are free. Further steps are added up over all nodes, and the search
# for a claim is aborted if they exceed _MAX_STEPS.
_ORDINARY_STEPS = 2_000
_MAX_STEPS = 500_000


class AllocationError(Exception):
    """The scheduler aborts the allocation on every node, for example if a selector fails."""


@dataclass(frozen=True, slots=True)
class Outcome:
    """The result of an allocation on one node.

    `devices` is None if the claim does not fit on the node. `error` is set if the scheduler aborts
    the allocation. In both cases `failed_request` names the first request without devices.
    """

    node: Node
    devices: tuple[AllocatedDevice, ...] | None = None
    error: str = ""
    failed_request: str = ""


@dataclass(frozen=True, slots=True)
class _Demand:
    """What one option of a request needs: `count` matching devices, or exactly `devices`.

    `devices` is set only for the allocation mode All.
    """

    option: RequestOption
    count: int
    devices: tuple[OfferedDevice, ...] | None = None


def allocate(cluster: ClusterState, claim: ResourceClaim, node: Node) -> Outcome:
    """Simulate the allocation of the claim on the node, ignoring any allocation that it has."""
    search = _Search(cluster, claim, node, Usage.besides(cluster, claim))
    try:
        search.prepare()
        return search.run()
    except (AllocationError, QuantityError) as error:
        return Outcome(node, error=str(error), failed_request=search.failed_request)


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
    chosen: list[tuple[_Demand, OfferedDevice]] = field(default_factory=list)
    # Chosen devices that cannot be shared.
    exclusive: set[DeviceId] = field(default_factory=set)
    counters: Counters = field(default_factory=dict)
    steps: int = 0
    # The furthest request that the search reached.
    last_request: int = 0

    def prepare(self) -> None:
        """Determine how many devices each request needs and, for mode All, which ones."""
        node_pools = pools(self.cluster, self.node)
        usable = [pool for pool in node_pools if not pool.problem]
        self.devices = [offered for pool in usable for offered in pool.devices]
        self.counters = usage.available_counters(usable, self.usage)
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
            offered
            for offered in self.devices
            if self._matches(offered, option) and _is_large_enough(offered.device, option.spec)
        )
        return _Demand(option, len(devices), devices)

    def run(self) -> Outcome:
        """Search for devices for all requests."""
        if self._allocate_request(0):
            return Outcome(
                self.node, tuple(_result(demand.option, offered) for demand, offered in self.chosen)
            )
        failed = self.claim.spec.devices.requests[self.last_request]
        return Outcome(self.node, failed_request=failed.name)

    def _allocate_request(self, index: int) -> bool:
        if index == len(self.demands):
            return True
        self.last_request = max(self.last_request, index)
        return any(self._allocate(index, demand, 0, 0) for demand in self.demands[index])

    def _allocate(self, index: int, demand: _Demand, done: int, start: int) -> bool:
        """Allocate the remaining devices of a demand and all later requests.

        Returns whether that succeeded. `index` is the position of the request, `done` the number of
        devices that the demand already has, and `start` the position of the first device to try. If
        the rest of the search fails with a device, the next device is tried.
        """
        if demand.devices == ():
            return False
        if done >= demand.count:
            return self._allocate_request(index + 1)
        if demand.count - done > MAX_DEVICES - len(self.chosen):
            return False
        for position, offered in self._candidates(demand, done, start):
            capacity = self._available_capacity(demand, offered)
            if capacity is None:
                continue
            self.chosen.append((demand, offered))
            self._consume(offered, capacity)
            if self._allocate(index, demand, done + 1, position + 1):
                return True
            self._consume(offered, capacity, -1)
            self.chosen.pop()
            self._count_step()
        return False

    def _count_step(self) -> None:
        self.steps += 1
        if self.steps > _ORDINARY_STEPS:
            spent = self.cluster._steps
            key = claim_key(self.claim)
            spent[key] = spent.get(key, 0) + 1
            if spent[key] > _MAX_STEPS:
                raise AllocationError("there are too many combinations of devices to try")

    def _candidates(
        self, demand: _Demand, done: int, start: int
    ) -> Iterator[tuple[int, OfferedDevice]]:
        """Iterate over the devices to try next, with their positions."""
        if demand.devices is not None:
            yield 0, demand.devices[done]
            return
        for position, offered in enumerate(islice(self.devices, start, None), start):
            if self.steps:
                self._count_step()
            if not self._is_in_use(offered.id, demand.option.spec) and self._matches(
                offered, demand.option
            ):
                yield position, offered

    def _matches(self, offered: OfferedDevice, option: RequestOption) -> bool:
        result = self.cluster.match(offered.id, offered.device, option)
        if result.is_error:
            raise AllocationError(f"{result.reason} (device {offered.id})")
        return not result.reason and offered.accessible

    def _is_in_use(self, device_id: DeviceId, spec: RequestSpec) -> bool:
        is_used = device_id in self.usage.claims and not getattr(spec, "admin_access", None)
        return is_used or device_id in self.exclusive

    def _consume(self, offered: OfferedDevice, capacity: Amounts, sign: int = 1) -> None:
        """Mark the device as used; `sign` -1 undoes that."""
        if offered.device.allow_multiple_allocations:
            self.usage.consume(offered.id, capacity, sign)
        elif sign > 0:
            self.exclusive.add(offered.id)
        else:
            self.exclusive.remove(offered.id)
        for key, number in self._needed_counters(offered, self.chosen[:-1]).items():
            self.counters[key] = self.counters.get(key, Fraction(0)) - sign * number

    def _needed_counters(
        self, offered: OfferedDevice, before: list[tuple[_Demand, OfferedDevice]]
    ) -> Counters:
        """Return the amounts of shared counters that allocating this device would consume.

        Only the first share of a device consumes its counters. The result is therefore empty if
        another claim, or an entry of `before`, already uses a share of the device.
        """
        needed = usage.consumed_counters(offered.id, offered.device)
        if needed and offered.id in Usage.besides(self.cluster, self.claim).consumed:
            return {}
        return {} if needed and any(other is offered for _, other in before) else needed

    def _available_capacity(self, demand: _Demand, offered: OfferedDevice) -> Amounts | None:
        """Return the capacity to consume, or None if the device cannot be allocated."""
        device = offered.device
        spec = demand.option.spec
        if self._is_in_use(offered.id, spec):
            return None
        capacity = usage.required_capacity(device, spec)
        consumed = self.usage.consumed.get(offered.id, {})
        if capacity is None or not usage.has_capacity(device, capacity, consumed):
            return None
        counters = self._needed_counters(offered, self.chosen).items()
        if any(self.counters.get(key, Fraction(0)) < number for key, number in counters):
            return None
        if untolerated_taint(device, spec):
            return None
        if all(map(partial(self._meets, demand, offered), self.claim.spec.devices.constraints)):
            return capacity
        if demand.devices is not None:
            raise AllocationError(
                f"request {demand.option.name} needs all devices, but a constraint excludes"
                f" {offered.id}"
            )
        return None

    def _meets(self, demand: _Demand, offered: OfferedDevice, constraint: DeviceConstraint) -> bool:
        """Return whether this device and the devices chosen so far satisfy the constraint."""
        if not _applies(constraint, demand.option.name):
            return True
        name = constraint.match_attribute or constraint.distinct_attribute or ""
        own = _values(_attribute(offered, name))
        others = (
            other for earlier, other in self.chosen if _applies(constraint, earlier.option.name)
        )
        values = (_values(_attribute(other, name)) for other in others)
        if constraint.match_attribute is not None:
            return bool(own.intersection(*values))
        return bool(own) and all(map(own.isdisjoint, values))


def _result(option: RequestOption, offered: OfferedDevice) -> AllocatedDevice:
    """Return the device as the scheduler would write it into the status of the claim."""
    spec = option.spec
    shared = offered.device.allow_multiple_allocations
    capacity = usage.required_capacity(offered.device, spec) if shared else None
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


def _is_large_enough(device: Device, spec: RequestSpec) -> bool:
    """Return whether the device could provide the requested capacities if it were unused."""
    capacity = usage.required_capacity(device, spec)
    return capacity is not None and usage.has_capacity(device, capacity, {})


def _applies(constraint: DeviceConstraint, name: str) -> bool:
    """Return whether a constraint applies to the request or `request/subrequest` with this name."""
    names = constraint.requests
    return not names or name in names or name.partition("/")[0] in names


def _attribute(offered: OfferedDevice, name: str) -> DeviceAttribute | None:
    """Find an attribute by its qualified name; a slice may omit the driver's own domain."""
    attributes = offered.device.attributes
    if name in attributes:
        return attributes[name]
    domain, _, rest = name.partition("/")
    return attributes.get(rest) if domain == offered.id.driver else None


@lru_cache(maxsize=1024)
def _values(attribute: DeviceAttribute | None) -> frozenset[tuple[str, object]]:
    """Return the values of an attribute as a set of (type, value) pairs.

    Constraints compare sets, and a single value counts as a list with one item (attributeAsSet in
    Kubernetes).
    """
    return frozenset(
        (kind.removesuffix("s"), value)
        for kind, given in (encode(attribute) if attribute else {}).items()
        for value in (given if isinstance(given, list) else [given])
    )
