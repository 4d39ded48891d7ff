"""ResourceClaim and ResourceClaimTemplate: requested devices, and those that were allocated.

The classes follow resource.k8s.io/v1; `draplugin.api.convert` converts the other versions.
Reference: k8s.io/api/resource/v1 at v0.37.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import NamedTuple

from ._codec import REQUIRED, QuantityText, RawJson, named, required
from ._deviceclass import DeviceSelector, OpaqueDeviceConfiguration
from ._meta import Condition, ListMeta, ObjectMeta
from .nodes import NodeSelector
from .slice import DeviceTaint

__all__ = [
    "AllocatedDeviceStatus",
    "AllocationResult",
    "CapacityRequirements",
    "DeviceAllocationConfiguration",
    "DeviceAllocationResult",
    "DeviceClaim",
    "DeviceClaimConfiguration",
    "DeviceConstraint",
    "DeviceDerivedAttribute",
    "DeviceRequest",
    "DeviceRequestAllocationResult",
    "DeviceSubRequest",
    "DeviceToleration",
    "ExactDeviceRequest",
    "NetworkDeviceData",
    "RequestOption",
    "RequestSpec",
    "ResourceClaim",
    "ResourceClaimConsumerReference",
    "ResourceClaimList",
    "ResourceClaimSpec",
    "ResourceClaimStatus",
    "ResourceClaimTemplate",
    "ResourceClaimTemplateList",
    "ResourceClaimTemplateSpec",
]


@dataclass(frozen=True, slots=True)
class DeviceToleration:
    """Taints that a request tolerates.

    An empty `key` with the operator Exists covers every taint, an empty `effect` every effect. With
    NoExecute, `toleration_seconds` limits the time; None means no limit.
    """

    key: str = ""
    operator: str = ""
    value: str = ""
    effect: str = ""
    toleration_seconds: int | None = None

    def tolerates(self, taint: DeviceTaint) -> bool:
        """Return whether the toleration covers a taint (resourceclaim.ToleratesTaint)."""
        if self.effect not in ("", taint.effect) or self.key not in ("", taint.key):
            return False
        if self.operator == "Exists":
            return True
        return self.operator in ("", "Equal") and self.value == taint.value

    def prevents_eviction(self, taint: DeviceTaint, server: tuple[int, int] | None = None) -> bool:
        """Return whether the toleration keeps pods from being deleted at once for a taint.

        `server` is the version of Kubernetes, such as (1, 38), or None if it is unknown. Before
        1.38, only a toleration that names the effect counts, although the scheduler also honours
        one without an effect (`claimEvictionTime` in pkg/controller/devicetainteviction).
        """
        covers_every_effect = server is not None and server >= (1, 38)
        return self.tolerates(taint) and (bool(self.effect) or covers_every_effect)


@dataclass(frozen=True, slots=True)
class CapacityRequirements:
    """The requested amount of each capacity of a shared device, by capacity name."""

    requests: Mapping[str, QuantityText] = field(default_factory=dict, hash=False)


@dataclass(frozen=True, slots=True)
class DeviceDerivedAttribute:
    """An attribute that is computed for use in constraints (alpha in 1.37)."""

    name: str = required(default="")
    expression: str = required(default="")


@dataclass(frozen=True, slots=True)
class RequestSpec:
    """The devices that a request needs.

    `allocation_mode` is ExactCount, for `count` devices, or All. A device must match `selectors` in
    addition to the selectors of the class.
    """

    device_class_name: str = required(default="")
    selectors: tuple[DeviceSelector, ...] = ()
    allocation_mode: str = ""
    count: int = 0
    tolerations: tuple[DeviceToleration, ...] = ()
    capacity: CapacityRequirements | None = None
    derived_attributes: tuple[DeviceDerivedAttribute, ...] = ()


@dataclass(frozen=True, slots=True)
class ExactDeviceRequest(RequestSpec):
    """A request without alternatives; `admin_access` is for devices that other claims use."""

    admin_access: bool | None = None


@dataclass(frozen=True, slots=True)
class DeviceSubRequest(RequestSpec):
    """One of several alternatives of a request, which are listed in order of preference."""

    name: str = required(default="")


class RequestOption(NamedTuple):
    """One way to satisfy a request: its `exactly`, or one item of its `firstAvailable`.

    `name` is the name that allocation results use: `request` or `request/subrequest`.
    """

    name: str
    spec: RequestSpec


@dataclass(frozen=True, slots=True)
class DeviceRequest:
    """A named request with either `exactly` or at most 8 alternatives in `first_available`."""

    name: str = required(default="")
    exactly: ExactDeviceRequest | None = None
    first_available: tuple[DeviceSubRequest, ...] = ()

    @property
    def options(self) -> list[RequestOption]:
        """The ways to satisfy the request, in order of preference."""
        if self.exactly is not None:
            return [RequestOption(self.name, self.exactly)]
        return [RequestOption(f"{self.name}/{sub.name}", sub) for sub in self.first_available]


@dataclass(frozen=True, slots=True)
class DeviceConstraint:
    """A condition on the allocated devices together; empty `requests` means all requests.

    Exactly one field is set: `match_attribute` names an attribute that must be equal on all
    devices, `distinct_attribute` one that must differ. Both names include the domain.
    """

    requests: tuple[str, ...] = ()
    match_attribute: str | None = None
    distinct_attribute: str | None = None


@dataclass(frozen=True, slots=True)
class DeviceClaimConfiguration:
    """Configuration for the devices of some requests; empty `requests` means all requests."""

    requests: tuple[str, ...] = ()
    opaque: OpaqueDeviceConfiguration | None = None


@dataclass(frozen=True, slots=True)
class DeviceClaim:
    """Requests, constraints and configuration of a claim; each list has at most 32 items."""

    requests: tuple[DeviceRequest, ...] = ()
    constraints: tuple[DeviceConstraint, ...] = ()
    config: tuple[DeviceClaimConfiguration, ...] = ()

    @property
    def options(self) -> list[RequestOption]:
        """The ways to satisfy each request."""
        return [option for request in self.requests for option in request.options]


@dataclass(frozen=True, slots=True)
class ResourceClaimSpec:
    """The immutable spec of a claim, which lists the requested devices.

    `controller` exists only in v1alpha3 of 1.31, and names the controller that allocates them.
    """

    devices: DeviceClaim = field(default_factory=DeviceClaim, metadata=REQUIRED)
    controller: str = ""


@dataclass(frozen=True, slots=True)
class DeviceRequestAllocationResult:
    """A device that the scheduler allocated to the `request` or `request/subrequest` of a claim."""

    request: str = required(default="")
    driver: str = required(default="")
    pool: str = required(default="")
    device: str = required(default="")
    admin_access: bool | None = None
    tolerations: tuple[DeviceToleration, ...] = ()
    binding_conditions: tuple[str, ...] = ()
    binding_failure_conditions: tuple[str, ...] = ()
    share_id: str | None = named("shareID", default=None)
    consumed_capacity: Mapping[str, QuantityText] = field(default_factory=dict, hash=False)
    skip_node_operations: tuple[str, ...] = ()

    def tolerates(self, taint: DeviceTaint) -> bool:
        """Return whether the claim tolerates the taint.

        A driver can call this in `prepare()` to enforce a taint itself. Kubernetes does not evict
        pods if the API server ignores taints, nor for extended resources before 1.37. A toleration
        without an effect counts here; see `DeviceToleration.prevents_eviction` for evictions.
        """
        return any(toleration.tolerates(taint) for toleration in self.tolerations)


@dataclass(frozen=True, slots=True)
class DeviceAllocationConfiguration:
    """Configuration, copied from its `source` (FromClass or FromClaim) at allocation time."""

    source: str = required(default="")
    requests: tuple[str, ...] = ()
    opaque: OpaqueDeviceConfiguration | None = None


@dataclass(frozen=True, slots=True)
class DeviceAllocationResult:
    """The allocated devices with their configuration, in which later items take precedence."""

    results: tuple[DeviceRequestAllocationResult, ...] = ()
    config: tuple[DeviceAllocationConfiguration, ...] = ()


@dataclass(frozen=True, slots=True)
class AllocationResult:
    """The allocated devices and the nodes that can access them; no `node_selector` means all."""

    devices: DeviceAllocationResult = field(default_factory=DeviceAllocationResult)
    node_selector: NodeSelector | None = None
    allocation_timestamp: str | None = None
    controller: str = ""


@dataclass(frozen=True, slots=True)
class ResourceClaimConsumerReference:
    """An object that may use the claim, usually a pod."""

    api_group: str = ""
    resource: str = required(default="")
    name: str = required(default="")
    uid: str = required(default="")


@dataclass(frozen=True, slots=True)
class NetworkDeviceData:
    """Network data that a driver reports for a device."""

    interface_name: str = ""
    ips: tuple[str, ...] = ()
    hardware_address: str = ""


@dataclass(frozen=True, slots=True)
class AllocatedDeviceStatus:
    """The status that a driver reports for an allocated device."""

    driver: str = required(default="")
    pool: str = required(default="")
    device: str = required(default="")
    share_id: str | None = named("shareID", default=None)
    conditions: tuple[Condition, ...] = ()
    data: RawJson | None = None
    network_data: NetworkDeviceData | None = None


@dataclass(frozen=True, slots=True)
class ResourceClaimStatus:
    """Allocation and use of the claim; `deallocation_requested` is only in v1alpha3 of 1.31."""

    allocation: AllocationResult | None = None
    reserved_for: tuple[ResourceClaimConsumerReference, ...] = ()
    devices: tuple[AllocatedDeviceStatus, ...] = ()
    deallocation_requested: bool | None = None


@dataclass(frozen=True, slots=True)
class ResourceClaim:
    """A request for devices, with their allocation in the status."""

    metadata: ObjectMeta = field(default_factory=ObjectMeta)
    spec: ResourceClaimSpec = field(default_factory=ResourceClaimSpec, metadata=REQUIRED)
    status: ResourceClaimStatus = field(default_factory=ResourceClaimStatus)
    api_version: str = "resource.k8s.io/v1"
    kind: str = "ResourceClaim"


@dataclass(frozen=True, slots=True)
class ResourceClaimTemplateSpec:
    """Labels, annotations and spec of the claims that are created from the template."""

    metadata: ObjectMeta = field(default_factory=ObjectMeta)
    spec: ResourceClaimSpec = field(default_factory=ResourceClaimSpec, metadata=REQUIRED)


@dataclass(frozen=True, slots=True)
class ResourceClaimTemplate:
    """A template from which Kubernetes creates a claim for each pod that uses it."""

    metadata: ObjectMeta = field(default_factory=ObjectMeta)
    spec: ResourceClaimTemplateSpec = field(
        default_factory=ResourceClaimTemplateSpec, metadata=REQUIRED
    )
    api_version: str = "resource.k8s.io/v1"
    kind: str = "ResourceClaimTemplate"


@dataclass(frozen=True, slots=True)
class ResourceClaimList:
    """A list of claims with its resource version."""

    metadata: ListMeta = field(default_factory=ListMeta)
    items: tuple[ResourceClaim, ...] = field(default=(), metadata=REQUIRED)
    api_version: str = "resource.k8s.io/v1"
    kind: str = "ResourceClaimList"


@dataclass(frozen=True, slots=True)
class ResourceClaimTemplateList:
    """A list of templates with its resource version."""

    metadata: ListMeta = field(default_factory=ListMeta)
    items: tuple[ResourceClaimTemplate, ...] = field(default=(), metadata=REQUIRED)
    api_version: str = "resource.k8s.io/v1"
    kind: str = "ResourceClaimTemplateList"
