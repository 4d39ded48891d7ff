"""When a finished PairingRequest is deleted."""

from __future__ import annotations

from collections.abc import Iterator

from ...kinds.conditions import seconds
from ...kinds.pairing_request import DEFAULT_TTL, PairingRequest
from ...kinds.resources import PAIRINGREQUESTS
from ...world import World
from ..actions import Delete

_LAST_APPLIED = "kubectl.kubernetes.io/last-applied-configuration"


def _would_return(request: PairingRequest) -> bool:
    """Whether a tool may create the request again, whose new window could then replace a bond.

    Any tool may apply a manifest again. One that has the address is kept unless it sets its own
    time.
    """
    metadata = request.metadata
    spec = request.spec
    applied = (metadata.annotations or {}).get(_LAST_APPLIED, "")
    has_address = '"device":' in applied or (bool(spec.device) and metadata.generation == 1)
    return metadata.is_synced or (has_address and spec.ttl_seconds_after_finished == DEFAULT_TTL)


def _delete_at(request: PairingRequest) -> float | None:
    if _would_return(request):
        return None
    finished_at = seconds(request.status.finished_at)
    return None if finished_at is None else finished_at + request.spec.ttl_seconds_after_finished


def delete(world: World, request: PairingRequest) -> Iterator[Delete]:
    """Delete a finished request whose time has come."""
    due = _delete_at(request)
    metadata = request.metadata
    if due is not None and due <= world.now:
        yield Delete(PAIRINGREQUESTS, metadata.name, metadata.namespace, metadata.uid or None)


def deadlines(world: World) -> Iterator[float]:
    """When each finished request is deleted, in seconds since the epoch."""
    due = (_delete_at(request) for request in world.objects.requests if request.finished)
    return (instant for instant in due if instant is not None)
