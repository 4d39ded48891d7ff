"""Devices, shared capacity and counters that existing allocations use.

Rules: k8s.io/dynamic-resource-allocation/structured/internal/incubating consumable_capacity.go and
allocator_incubating.go (`checkAvailableCounters`) at v0.37.
"""

from __future__ import annotations

import math
from collections import ChainMap
from collections.abc import Iterable, Mapping, MutableMapping
from dataclasses import dataclass, field, replace
from fractions import Fraction

from draplugin.api import ResourceClaim
from draplugin.api._codec import QuantityText
from draplugin.api._quantity import QuantityError, amount
from draplugin.api.claim import CapacityRequirements, RequestSpec
from draplugin.api.slice import CapacityRequestPolicy, Device, DeviceCapacity

from ._cluster import ClusterState, claim_key
from ._matching import DeviceId
from ._pools import OfferedDevice, Pool

Amounts = dict[str, Fraction]
#: Amounts by driver, pool, counter set and name.
Counters = dict[tuple[str, str, str, str], Fraction]
# The scheduler counts steps in thousandths, in a signed 64-bit integer.
_MAX_STEPPED = Fraction(2**63 - 1, 1000)


def parse_amount(text: str) -> Fraction:
    """Parse a quantity into a number; raises QuantityError."""
    return amount(text)


@dataclass(slots=True)
class Usage:
    """The claim that uses each device, and the consumed capacity of shared devices."""

    claims: dict[DeviceId, str] = field(default_factory=dict)
    consumed: MutableMapping[DeviceId, Amounts] = field(default_factory=dict)
    # The claims that have a share of each shared device.
    sharers: dict[DeviceId, list[str]] = field(default_factory=dict)

    @staticmethod
    def of(claims: Iterable[ResourceClaim]) -> Usage:
        """Return the devices and the capacity that these claims use, apart from admin access."""
        usage = Usage()
        for claim in claims:
            allocation = claim.status.allocation
            if not allocation:
                continue
            for result in allocation.devices.results:
                if result.admin_access:
                    continue
                device_id = DeviceId.of(result)
                if result.share_id is None:
                    usage.claims[device_id] = claim_key(claim)
                else:
                    usage.sharers.setdefault(device_id, []).append(claim_key(claim))
                    usage.consume(
                        device_id,
                        {
                            name: parse_amount(text)
                            for name, text in result.consumed_capacity.items()
                        },
                    )
        return usage

    @staticmethod
    def besides(cluster: ClusterState, claim: ResourceClaim) -> Usage:
        """Return what all claims of the cluster except `claim` use.

        The sum is cached. Each caller gets its own copy of the consumed capacity.
        """
        key = claim_key(claim)
        if key not in cluster.usage:
            cluster.usage[key] = Usage.of(
                other for other in cluster.claims if claim_key(other) != key
            )
        return Usage(cluster.usage[key].claims, ChainMap({}, cluster.usage[key].consumed))

    def consume(self, device_id: DeviceId, amounts: Mapping[str, Fraction], sign: int = 1) -> None:
        """Add `amounts` to the consumed capacity of a shared device; `sign` -1 subtracts them."""
        # Change a copy, because the results of `besides` share the cached amounts.
        consumed = self.consumed[device_id] = dict(self.consumed.get(device_id, {}))
        for name, number in amounts.items():
            consumed[name] = consumed.get(name, Fraction(0)) + sign * number


def _as_published(
    cluster: ClusterState, driver: str, device: Device, spec: RequestSpec
) -> RequestSpec:
    """Return a request with the device's own spelling of each capacity; raises QuantityError.

    From 1.38 on, `vfs` and `DRIVER/vfs` are the same capacity (`resolveCapacityRequests`).
    """
    if spec.capacity is None or cluster.server < (1, 38):
        return spec
    published = {name.removeprefix(f"{driver}/"): name for name in sorted(device.capacity, key=len)}
    requests: dict[str, QuantityText] = {}
    for name, text in spec.capacity.requests.items():
        spelling = published.get(name.removeprefix(f"{driver}/"), name)
        if spelling in requests:
            raise QuantityError(f"capacity {spelling} is requested with and without its domain")
        requests[spelling] = text
    return replace(spec, capacity=CapacityRequirements(requests))


def required_on_server(
    cluster: ClusterState, offered: OfferedDevice, spec: RequestSpec
) -> Amounts | None:
    """Return `required_capacity` by the rules of the cluster's version."""
    device = offered.device
    spec = _as_published(cluster, offered.id.driver, device, spec)
    if cluster.server < (1, 38) or not getattr(spec, "admin_access", None):
        return required_capacity(device, spec)
    # Admin access consumes nothing, and ignores the request policy (`cmpRequestOverCapacity`).
    requested = spec.capacity.requests if spec.capacity else {}
    fits = all(
        name in device.capacity and parse_amount(text) <= parse_amount(device.capacity[name].value)
        for name, text in requested.items()
    )
    return {} if fits else None


def required_capacity(device: Device, spec: RequestSpec) -> Amounts | None:
    """Return the amount of each capacity that a request would consume on the device.

    Returns None if the device lacks a requested capacity, or if its request policy forbids the
    amount. A QuantityError makes the scheduler abort the allocation.
    """
    requested = spec.capacity.requests if spec.capacity else {}
    if any(name not in device.capacity for name in requested):
        return None
    required = {}
    for name, capacity in device.capacity.items():
        number = _consumption(capacity, requested.get(name))
        if number < 0:
            raise QuantityError(f"capacity {name}: the requested amount is negative")
        if _violates(number, capacity.request_policy):
            return None
        required[name] = number
    return required


def has_capacity(
    device: Device, required: Mapping[str, Fraction], consumed: Mapping[str, Fraction]
) -> bool:
    """Return whether the device has enough of every capacity left."""
    return all(
        number + consumed.get(name, Fraction(0)) <= parse_amount(device.capacity[name].value)
        for name, number in required.items()
    )


def _consumption(capacity: DeviceCapacity, requested: str | None) -> Fraction:
    policy = capacity.request_policy
    if requested is None:
        default = policy.default if policy else None
        return parse_amount(capacity.value if default is None else default)
    number = parse_amount(requested)
    if policy is None:
        return number
    valid = policy.valid_range
    if valid is not None and valid.min is not None:
        minimum = parse_amount(valid.min)
        if number < minimum or valid.step is None:
            return max(number, minimum)
        if number > _MAX_STEPPED:
            raise QuantityError(f"{requested} is too large to be rounded up to a valid step")
        step = parse_amount(valid.step)
        return minimum + math.ceil((number - minimum) / step) * step
    sufficient = [value for value in map(parse_amount, policy.valid_values) if value >= number]
    return sufficient[0] if sufficient else number


def _violates(number: Fraction, policy: CapacityRequestPolicy | None) -> bool:
    if policy is None or (policy.default is not None and number == parse_amount(policy.default)):
        return False
    valid = policy.valid_range
    if valid is not None:
        if valid.max is not None and number > parse_amount(valid.max):
            return True
        minimum = parse_amount(valid.min or "0")
        return valid.step is not None and (number - minimum) % parse_amount(valid.step) != 0
    values = [parse_amount(value) for value in policy.valid_values]
    return bool(values) and number not in values


def available_counters(pools: Iterable[Pool], usage: Usage) -> Counters:
    """Return what is left of each shared counter of these pools."""
    available: Counters = {}
    for pool in pools:
        specs = [resource_slice.spec for resource_slice in pool.slices]
        for counters in (counters for spec in specs for counters in spec.shared_counters or ()):
            for name, counter in counters.counters.items():
                key = (pool.driver, pool.name, counters.name, name)
                available[key] = parse_amount(counter.value)
        for device in (device for spec in specs for device in spec.devices or ()):
            device_id = DeviceId(pool.driver, pool.name, device.name)
            if device_id in usage.claims or usage.consumed.get(device_id):
                for key, number in consumed_counters(device_id, device).items():
                    available[key] = available.get(key, Fraction(0)) - number
    return available


def consumed_counters(device_id: DeviceId, device: Device) -> Counters:
    """Return what an allocated device consumes of each shared counter."""
    return {
        (device_id.driver, device_id.pool, consumption.counter_set, name): parse_amount(
            counter.value
        )
        for consumption in device.consumes_counters
        for name, counter in consumption.counters.items()
    }
