"""ResourceClaims, their templates, and DeviceClasses.

An "option" is one alternative of a request: its field `exactly`, or one entry of `firstAvailable`.
"""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import NamedTuple, Self

from ..names import GROUP
from ..workloads import LABEL, Workload
from .metadata import Metadata, Object, Resource, at
from .taints import Toleration

# These annotations of a claim list request names, with commas between them. The first names the
# requests in which a free gamepad may play as a guest. The second names the requests that get all
# their players from the start. An operator that does not know them still prepares the claim.
GUESTS = f"{GROUP}/guests"
KEEP_ROOM = f"{GROUP}/keep-room"
# The annotation of a claim that names the requests whose keyboards the operator reserves.
RESERVE = f"{GROUP}/reserve"
# The annotation with which a claim lets the operator switch off its idle gamepads.
SWITCH_OFF = f"{GROUP}/switch-off-idle"


def selectors_of(owner: Object) -> tuple[str, ...]:
    """Return the CEL expressions in the field `selectors` of a request, a class or a rule."""
    return tuple(at(selector, "cel").get("expression", "") for selector in at(owner, "selectors"))


def _words(value: object) -> tuple[str, ...]:
    """Return the strings of a list. The API server does not validate opaque parameters."""
    return tuple(word for word in value if isinstance(word, str)) if isinstance(value, list) else ()


class Config(NamedTuple):
    """One block of opaque parameters in a claim, an allocation or a DeviceClass."""

    driver: str
    # The requests to which the block applies. Empty for all requests.
    requests: tuple[str, ...]
    # This driver's parameters `discovery`, `inputs`, `order` and `hostUsers`. The last three are
    # None if the block does not state them.
    discovery: tuple[str, ...]
    inputs: tuple[str, ...] | None
    order: str | None
    host_users: bool | None
    # All parameters, as JSON.
    parameters: Object

    @classmethod
    def parse(cls, block: Object) -> Config:
        """Parse one entry of `config`."""
        opaque = at(block, "opaque")
        parameters = opaque.get("parameters")
        if not isinstance(parameters, dict):
            parameters = {}
        order = parameters.get("order")
        host_users = parameters.get("hostUsers")
        return cls(
            driver=opaque.get("driver", ""),
            requests=tuple(at(block, "requests")),
            discovery=_words(parameters.get("discovery")),
            inputs=_words(parameters["inputs"]) if "inputs" in parameters else None,
            order=order if isinstance(order, str) else None,
            host_users=host_users if isinstance(host_users, bool) else None,
            parameters=parameters,
        )

    def applies_to(self, request: str) -> bool:
        """Return whether the block applies to a request, or to one of its options."""
        return not self.requests or request in (name.partition("/")[0] for name in self.requests)


@dataclass(frozen=True)
class RequestOption:
    """One alternative of a request for devices."""

    device_class: str
    # The CEL expressions, without the selectors of the DeviceClass.
    selectors: tuple[str, ...]
    # The number of devices, or None for `allocationMode: All`.
    count: int | None
    tolerations: tuple[Toleration, ...]
    has_admin_access: bool
    asks_for_capacity: bool

    @classmethod
    def parse(cls, option: Object) -> Self:
        """Parse `exactly`, or one entry of `firstAvailable`."""
        return cls(
            device_class=option.get("deviceClassName", ""),
            selectors=selectors_of(option),
            count=None if option.get("allocationMode") == "All" else option.get("count", 1),
            tolerations=tuple(map(Toleration.parse, at(option, "tolerations"))),
            has_admin_access=bool(option.get("adminAccess")),
            asks_for_capacity=bool(option.get("capacity")),
        )


@dataclass(frozen=True)
class DeviceRequest:
    """One request of a claim."""

    name: str
    # The alternatives, in the order in which the scheduler tries them.
    options: tuple[RequestOption, ...]

    @classmethod
    def parse(cls, request: Object) -> Self:
        """Parse one entry of `requests`."""
        options = [request["exactly"]] if "exactly" in request else at(request, "firstAvailable")
        return cls(request.get("name", ""), tuple(map(RequestOption.parse, options)))


@dataclass(frozen=True)
class Devices:
    """The field `devices` in the spec of a claim, which says what the claim asks for."""

    requests: tuple[DeviceRequest, ...] = ()
    config: tuple[Config, ...] = ()
    has_constraints: bool = False

    @classmethod
    def parse(cls, devices: Object) -> Self:
        """Parse the field `devices`."""
        return cls(
            requests=tuple(map(DeviceRequest.parse, at(devices, "requests"))),
            config=tuple(map(Config.parse, at(devices, "config"))),
            has_constraints=bool(devices.get("constraints")),
        )

    @property
    def options(self) -> list[RequestOption]:
        """The alternatives of all requests."""
        return [option for request in self.requests for option in request.options]


class Result(NamedTuple):
    """A device that the scheduler has allocated to a claim."""

    device: str
    # The name of the request, or request/option.
    request: str
    has_admin_access: bool
    has_tolerations: bool
    # The name of the device's pool, which this driver names after the node.
    node: str

    @classmethod
    def parse(cls, result: Object) -> Result:
        """Parse one entry of an allocation's `results`."""
        return cls(
            device=result["device"],
            request=result.get("request", ""),
            has_admin_access=bool(result.get("adminAccess")),
            has_tolerations=bool(result.get("tolerations")),
            node=result.get("pool", ""),
        )


class Consumer(NamedTuple):
    """One entry of a claim's `reservedFor`."""

    name: str
    is_pod: bool


@dataclass(frozen=True)
class Claim(Resource):
    """A ResourceClaim."""

    metadata: Metadata
    devices: Devices
    # Whether it has an allocation, with the devices of any driver.
    is_allocated: bool
    # The allocated devices of this driver.
    results: tuple[Result, ...]
    # The parameters in the allocation, which include the parameters of the DeviceClasses.
    allocated_config: tuple[Config, ...]
    reserved_for: tuple[Consumer, ...]

    @classmethod
    def parse(cls, item: Object) -> Self:
        """Parse a ResourceClaim."""
        status = at(item, "status")
        allocated = at(status, "allocation", "devices")
        ours = (result for result in at(allocated, "results") if result["driver"] == GROUP)
        return cls(
            metadata=Metadata.parse(item),
            devices=Devices.parse(at(item, "spec", "devices")),
            is_allocated="allocation" in status,
            results=tuple(map(Result.parse, ours)),
            allocated_config=tuple(map(Config.parse, at(allocated, "config"))),
            reserved_for=tuple(
                Consumer(user["name"], user.get("resource") == "pods")
                for user in at(status, "reservedFor")
            ),
        )


@dataclass(frozen=True)
class Template(Resource):
    """A ResourceClaimTemplate."""

    metadata: Metadata
    devices: Devices
    raw: Object = field(repr=False, compare=False)

    @classmethod
    def parse(cls, item: Object) -> Self:
        """Parse a ResourceClaimTemplate."""
        return cls(Metadata.parse(item), Devices.parse(at(item, "spec", "spec", "devices")), item)

    @property
    def claim_annotations(self) -> Object:
        """The annotations that Kubernetes copies to each claim of the template."""
        annotations: Object = at(self.raw, "spec", "metadata", "annotations")
        return annotations

    @property
    def workload(self) -> Workload:
        """The workload of a template that `kubectl bluetooth use` has created.

        The name of such a template is the name of the workload, followed by a hash.
        """
        kind = self.labels.get(LABEL, "").partition(".")[0]
        return Workload(self.namespace, kind, self.name.rpartition("-")[0])


@dataclass(frozen=True)
class DeviceClass(Resource):
    """A DeviceClass."""

    metadata: Metadata
    # The CEL expressions.
    selectors: tuple[str, ...]
    config: tuple[Config, ...]
    # The name by which `resources.limits` can request a device of the class, or empty.
    extended_resource: str

    @classmethod
    def parse(cls, item: Object) -> Self:
        """Parse a DeviceClass."""
        config = tuple(map(Config.parse, at(item, "spec", "config")))
        resource = at(item, "spec").get("extendedResourceName", "")
        return cls(Metadata.parse(item), selectors_of(at(item, "spec")), config, resource)

    @property
    def is_ours(self) -> bool:
        """Whether the name of this driver occurs in a selector or in the parameters."""
        texts = (*self.selectors, *(block.driver for block in self.config))
        return any(GROUP in text for text in texts)
