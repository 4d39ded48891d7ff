"""Parses the ResourceClaims that use devices of this node, and builds their status updates.

An update gives a device the condition Evicting, to show that the claim's pods are being evicted.
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass

from draplugin import Allocation, ClaimRef
from draplugin.kube import Object
from draplugin.parameters import decode

from .. import names
from .conditions import rfc3339

_MESSAGE = "The pods of this claim are evicted. A new pod has to wait for a new allocation."


@dataclass(frozen=True, slots=True)
class AllocatedClaim:
    """A ResourceClaim to which devices of this driver on this node are allocated."""

    ref: ClaimRef
    allocations: tuple[Allocation, ...]
    # The pods that use the claim, as namespace/name.
    pods: tuple[str, ...] = ()
    # The names of the devices that have the condition Evicting in the claim's status.
    marked: frozenset[str] = frozenset()
    # The UID of each of `pods`.
    pod_uids: tuple[str, ...] = ()
    # Whether the claim asks the operator to switch off its idle gamepads.
    switches_off: bool = False


def allocated_claim(raw: Object, node: str) -> AllocatedClaim | None:
    """Parse a ResourceClaim, keeping only the devices of this driver on `node`.

    Returns None if no such device is allocated to the claim.
    """
    metadata = raw["metadata"]
    status = raw.get("status", {})

    def own(entries: Iterable[Object]) -> list[Object]:
        return [
            entry for entry in entries if (entry["driver"], entry["pool"]) == (names.DRIVER, node)
        ]

    results = own(status.get("allocation", {}).get("devices", {}).get("results", ()))
    if not results:
        return None
    namespace = metadata["namespace"]
    annotations = metadata.get("annotations") or {}
    pods = [user for user in status.get("reservedFor", ()) if user["resource"] == "pods"]
    return AllocatedClaim(
        ClaimRef(namespace, metadata["name"], metadata["uid"]),
        tuple(decode(Allocation, result, lenient=True) for result in results),
        tuple(f"{namespace}/{pod['name']}" for pod in pods),
        frozenset(
            entry["device"]
            for entry in own(status.get("devices", ()))
            if any(
                condition["type"] == names.EVICTING for condition in entry.get("conditions") or ()
            )
        ),
        tuple(pod["uid"] for pod in pods),
        switches_off=annotations.get(names.SWITCH_OFF_ANNOTATION) == "true",
    )


def marks_manifest(claim: AllocatedClaim, devices: Iterable[str], now: float) -> Object:
    """Return the claim status to apply so that exactly these devices have the condition Evicting.

    The manifest contains no resource version, because a write with that precondition would keep
    conflicting while pods come and go.
    """
    mark = {
        "type": names.EVICTING,
        "status": "True",
        "reason": "TaintNotTolerated",
        "message": _MESSAGE,
        "lastTransitionTime": rfc3339(now),
    }
    place = {"driver": names.DRIVER, "pool": claim.allocations[0].pool}
    metadata = {"name": claim.ref.name, "namespace": claim.ref.namespace, "uid": claim.ref.uid}
    return {
        "metadata": metadata,
        "status": {
            "devices": [{**place, "device": name, "conditions": [mark]} for name in sorted(devices)]
        },
    }
