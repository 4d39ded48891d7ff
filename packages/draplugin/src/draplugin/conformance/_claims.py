"""Build the spec and the allocation of a claim, as a user and the scheduler would write them."""

from __future__ import annotations

import uuid
from collections.abc import Mapping, Sequence
from typing import Any

from draplugin.kube import RESOURCECLAIMS, Api, Object, Resource

LABEL = "draplugin.invalid/conformance"
_NAMESPACES = Resource("", "v1", "namespaces", "Namespace", namespaced=False)
Parameters = Mapping[str, Any] | Sequence[Mapping[str, Any] | None] | None


def request_names(first: str, count: int) -> list[str]:
    """Return a request for each device: `device`, `device-2`, or `device/big`, `device-2/big`."""
    base, slash, subrequest = first.partition("/")
    return [first, *(f"{base}-{number}{slash}{subrequest}" for number in range(2, count + 1))]


def request(name: str, *, admin_access: bool) -> Object:
    """Return the request with this name. A name with a slash is a subrequest."""
    base, slash, subrequest = name.partition("/")
    device_class = {"deviceClassName": "conformance"}
    if slash:
        return {"name": base, "firstAvailable": [{"name": subrequest, **device_class}]}
    return {"name": base, "exactly": device_class | ({"adminAccess": True} if admin_access else {})}


def share(device: Object) -> Object:
    """Return what the scheduler adds to the result for a published device that is shared."""
    if not device.get("allowMultipleAllocations"):
        return {}
    consumed = {
        name: capacity.get("requestPolicy", {}).get("default", capacity["value"])
        for name, capacity in device.get("capacity", {}).items()
    }
    return {"shareID": str(uuid.uuid4()), "consumedCapacity": consumed}


async def admin_namespace(admin: Api) -> str:
    """Return a namespace that permits claims with admin access, and create it if it is missing."""
    name = "draplugin-admin-access"
    if not await admin.list(_NAMESPACES, field_selector=f"metadata.name={name}"):
        labels = {"resource.kubernetes.io/admin-access": "true"}
        await admin.create(_NAMESPACES, {"metadata": {"name": name, "labels": labels}})
    return name


def configs(driver: str, requests: Sequence[str], parameters: Parameters) -> list[Object]:
    """Return the claim's parameter blocks: one for all requests, or one for each request."""
    if parameters is None:
        return []
    if isinstance(parameters, Mapping):
        return [{"opaque": {"driver": driver, "parameters": dict(parameters)}}]
    if len(parameters) != len(requests):
        raise ValueError(
            f"the claim has {len(requests)} devices, but the list of parameters has "
            f"{len(parameters)} items; use None for a device without parameters"
        )
    return [
        {"requests": [name], "opaque": {"driver": driver, "parameters": dict(block)}}
        for name, block in zip(requests, parameters, strict=True)
        if block is not None
    ]


def allocation(node: str, results: Sequence[Object], blocks: Sequence[Object]) -> Object:
    """Return an allocation of these devices on the node, with the claim's parameter blocks."""
    # Unless the allocation selects the node, the server does not let a driver on that node write
    # the status of a device.
    on_node = {"key": "metadata.name", "operator": "In", "values": [node]}
    return {
        "devices": {
            "results": list(results),
            "config": [{"source": "FromClaim", **block} for block in blocks],
        },
        "nodeSelector": {"nodeSelectorTerms": [{"matchFields": [on_node]}]},
    }


async def claims_of(admin: Api, node: str) -> list[Object]:
    """Return the claims that the test on this node has created."""
    return await admin.list(RESOURCECLAIMS, label_selector=f"{LABEL}={node}")
