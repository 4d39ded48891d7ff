"""Convert a ResourceClaim from the API server to the Claim that a driver gets.

An allocation can contain devices and parameters for several drivers (KEP-4381); a driver gets only
its own. Before Kubernetes 1.35, an allocation does not record the requests to which a parameter
block of a class applies; `with_class_requests` restores them.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import replace
from typing import Any

from draplugin.api import DecodeProblem, DeviceClass, ResourceClaim
from draplugin.api._models import Readable, plain
from draplugin.api._reading import read_lenient
from draplugin.api._versions import Object
from draplugin.api.claim import DeviceAllocationConfiguration, DeviceAllocationResult, RequestSpec
from draplugin.kube._resources import DEVICECLASSES, RESOURCECLAIMS, Resource

from ._model import Allocation, Claim, OpaqueConfig, Refused

_CONFIG = "status.allocation.devices.config"


def from_object(obj: Readable, driver: str) -> Claim:
    """Convert a ResourceClaim object to a Claim with only the devices and parameters of `driver`.

    Unknown fields are ignored. Raises Refused for values of a wrong type, and for configurations of
    an unknown kind.
    """
    value, unknown = _read(RESOURCECLAIMS, obj)
    assert isinstance(value, ResourceClaim)
    allocation = value.status.allocation
    devices = allocation.devices if allocation else DeviceAllocationResult()
    requests = dict(value.spec.devices.options)
    return Claim(
        namespace=value.metadata.namespace,
        name=value.metadata.name,
        uid=value.metadata.uid,
        allocations=tuple(
            _with_tolerations(result, requests)
            for result in devices.results
            if result.driver == driver
        ),
        configs=tuple(_configs(devices.config, driver, unknown)),
        classes={name: spec.device_class_name for name, spec in requests.items()},
        resource_claim=value,
    )


def _read(resource: Resource, obj: Readable) -> tuple[Any, list[DecodeProblem]]:
    kind = {"apiVersion": resource.api_version, "kind": resource.kind}
    value, problems = read_lenient({**plain(obj), **kind})
    wrong = next((problem for problem in problems if not problem.unknown), None)
    if wrong is not None:
        raise Refused(
            f"{resource.kind} cannot be read: {wrong.path}: {wrong.message}", "InvalidObject"
        )
    return value, problems


def check(claim: Claim, uid: str, driver: str) -> None:
    """Raise Refused unless the claim has this UID, is allocated, and is reserved for a pod.

    This also refuses a call that arrives after the claim was deleted or deallocated.
    """
    if claim.uid != uid:
        message = f"claim {claim.ref} has UID {claim.uid}, not {uid}: it was replaced"
        raise Refused(message, "ClaimNotFound")
    status = claim.resource_claim.status if claim.resource_claim else None
    if status is None or status.allocation is None:
        raise Refused(f"claim {claim.ref} is not allocated", "NotAllocated")
    if not status.reserved_for:
        raise Refused(f"claim {claim.ref} is not reserved for a pod", "NotAllocated")
    if not claim.allocations:
        raise Refused(f"claim {claim.ref} has no device of driver {driver}", "NotAllocated")


def ambiguous_classes(claim: Claim) -> frozenset[str]:
    """Return the names of the DeviceClasses that must be fetched for `with_class_requests`.

    The result is empty unless the claim uses several classes and contains a parameter block that
    comes from a class and names no requests. Since 1.37, a block that applies to all requests names
    no requests either (kubernetes #139731), but such a claim uses only one class.
    """
    names = _used_classes(claim)
    unknown = any(config.source == "FromClass" and not config.requests for config in claim.configs)
    return names if unknown and len(names) > 1 else frozenset()


def _used_classes(claim: Claim) -> frozenset[str]:
    """Return the class names of the claim's requests.

    Subrequests that the scheduler did not choose are left out.
    """
    allocation = claim.resource_claim.status.allocation if claim.resource_claim else None
    chosen = {result.request for result in allocation.devices.results} if allocation else set()
    decided = {request.partition("/")[0] for request in chosen}
    return frozenset(
        name
        for request, name in claim.classes.items()
        if request in chosen or request.partition("/")[0] not in decided
    )


def with_class_requests(claim: Claim, classes: Mapping[str, Object]) -> Claim:
    """Fill in the requests of parameter blocks that come from a class and name none.

    Each block is compared with the configuration in `classes` to find its class. If no class
    contains the block, its class was edited or deleted since the claim was allocated. The block is
    then assigned to the class that matches no block of the claim. Raises Refused unless there is
    exactly one such class.
    """
    values = {name: _read(DEVICECLASSES, obj)[0] for name, obj in classes.items()}
    configs = tuple(_with_requests(claim, config, values) for config in claim.configs)
    return replace(claim, configs=configs)


def _with_requests(
    claim: Claim, config: OpaqueConfig, classes: Mapping[str, DeviceClass]
) -> OpaqueConfig:
    if config.source != "FromClass" or config.requests:
        return config
    origins = {name for name, value in classes.items() if _contains(value, config)}
    origins = origins or {_changed_class(claim, classes)}
    requests = tuple(request for request, name in claim.classes.items() if name in origins)
    return replace(config, requests=requests)


def _changed_class(claim: Claim, classes: Mapping[str, DeviceClass]) -> str:
    unmatched = [
        name
        for name in sorted(_used_classes(claim))
        if name not in classes
        or not any(_contains(classes[name], config) for config in claim.configs)
    ]
    if len(unmatched) == 1:
        return unmatched[0]
    raise Refused(
        f"the parameters of claim {claim.ref} come from one of the device classes"
        f" {', '.join(unmatched)}, but it was changed since; delete the claim and create it again",
        "InvalidParameters",
    )


def _contains(device_class: DeviceClass, config: OpaqueConfig) -> bool:
    blocks = (entry.opaque for entry in device_class.spec.config if entry.opaque is not None)
    return any(
        (block.driver, block.parsed()) == (config.driver, config.parameters) for block in blocks
    )


def _configs(
    entries: tuple[DeviceAllocationConfiguration, ...], driver: str, unknown: list[DecodeProblem]
) -> Iterator[OpaqueConfig]:
    for index, entry in enumerate(entries):
        if entry.opaque is None:
            # The API has a kind of configuration that this code does not know. It may be for this
            # driver, and ignoring it would give the user a device without the requested settings.
            path = f"{_CONFIG}[{index}]."
            kinds = [
                problem.path.removeprefix(path)
                for problem in unknown
                if problem.path.startswith(path)
            ]
            message = f"configuration of an unknown kind: {', '.join(kinds) or 'empty'}"
            raise Refused(message, "InvalidParameters")
        if entry.opaque.driver == driver:
            yield OpaqueConfig(
                source="FromClass" if entry.source == "FromClass" else "FromClaim",
                driver=driver,
                parameters=entry.opaque.parsed(),
                requests=entry.requests,
            )


def _with_tolerations(result: Allocation, requests: Mapping[str, RequestSpec]) -> Allocation:
    """Add the request's tolerations, which schedulers before 1.35 omit (kubernetes #134434)."""
    request = requests.get(result.request)
    if result.tolerations or request is None:
        return result
    return replace(result, tolerations=request.tolerations)
