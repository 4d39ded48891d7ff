"""ResourceClaim: what the operator needs of one that has devices of its node."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass

from draplugin import Allocation, ClaimRef
from draplugin.api.codec import decode
from draplugin.kube import Object

from .. import names
from .conditions import rfc3339

_MESSAGE = "The pods of this claim are evicted. A new pod has to wait for a new allocation."


@dataclass(frozen=True, slots=True)
class AllocatedClaim:
    """`pods` are those that use it, as namespace/name. `marked` are devices with `EVICTING`."""

    ref: ClaimRef
    allocations: tuple[Allocation, ...]
    pods: tuple[str, ...] = ()
    marked: frozenset[str] = frozenset()


def allocated_claim(raw: Object, node: str) -> AllocatedClaim | None:
    """Parse a claim. Returns None unless it has a device of this driver on this node."""
    metadata = raw["metadata"]
    status = raw.get("status", {})

    def own(entries: Iterable[Object]) -> list[Object]:
        return [it for it in entries if (it["driver"], it["pool"]) == (names.DRIVER, node)]

    results = own(status.get("allocation", {}).get("devices", {}).get("results", ()))
    if not results:
        return None
    namespace = metadata["namespace"]
    users = status.get("reservedFor", ())
    return AllocatedClaim(
        ClaimRef(namespace, metadata["name"], metadata["uid"]),
        tuple(decode(Allocation, result)[0] for result in results),
        tuple(f"{namespace}/{user['name']}" for user in users if user["resource"] == "pods"),
        frozenset(
            entry["device"]
            for entry in own(status.get("devices", ()))
            if any(found["type"] == names.EVICTING for found in entry.get("conditions") or ())
        ),
    )


def marks_manifest(claim: AllocatedClaim, devices: Iterable[str], now: float) -> Object:
    """The status to apply, so that exactly these devices are marked.

    It has no resource version: while pods come and go, each write with one would conflict.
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
