"""When a pairing window opens and when it expires.

For a request, the window is open from the moment its status says so until `windowClosesAt`. A
device that was approved just before that still has SHORTEST_PAIRING seconds, and a pairing that has
begun may finish. The requests for one radio share one window.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass

from bluezclient import Address

from ...kinds.conditions import seconds
from ...kinds.pairing_request import PairingRequest
from ...world import World
from ..keys.ownership import paired_device
from .approval import approved_device

SHORTEST_PAIRING = 30.0  # seconds
MAX_OPEN = 4  # requests of one namespace that are open on a node at the same time


@dataclass(frozen=True, slots=True)
class DesiredWindow:
    """One request's part in the window of a radio, and the device to pair for it, if any.

    `confirm` is the number with which the user has answered, see `PairingRequestSpec`.
    """

    uid: str
    namespace: str
    adapter: Address
    device: Address | None = None
    confirm: str = ""


def desired_windows(world: World) -> Iterator[DesiredWindow]:
    """The requests whose windows have to be open now."""
    radios = world.radios()
    for request in world.objects.requests:
        adapter = request.adapter
        if request.status.phase != "Open" or request.metadata.deleting:
            continue
        if adapter is None or adapter not in radios or not radios[adapter].powered:
            continue
        if has_expired(world, request):
            continue
        if not _is_done(world, request):
            metadata = request.metadata
            device = approved_device(world, request)
            confirm = request.spec.confirm
            yield DesiredWindow(metadata.uid, metadata.namespace, adapter, device, confirm)


def _is_done(world: World, request: PairingRequest) -> bool:
    """Whether the device is paired, so that discovery would only disturb it.

    After a restart no window knows that. Another pairing would then remove the bond.
    """
    is_recorded = request.status.peripheral and world.window_of(request).approved is None
    is_lost = request.metadata.uid not in world.windows
    return bool((is_recorded or is_lost) and paired_device(world, request))


def expires_at(request: PairingRequest) -> float | None:
    """When a request expires, in seconds since the epoch; None before its window opened.

    This is later than `windowClosesAt` if the device was approved just before that.
    """
    closes_at = request.status.closes_at
    approved_at = seconds(request.status.since("Pairing"))
    if closes_at is None or approved_at is None:
        return closes_at
    return max(closes_at, approved_at + SHORTEST_PAIRING)


def has_expired(world: World, request: PairingRequest) -> bool:
    """Whether the window's time is up, and no device is being paired or was paired in it."""
    expiry = expires_at(request)
    if expiry is None:
        return False
    if expiry > world.now:
        # If the time of day was set back since then, the window would stay open for as long.
        return expiry - world.now > request.spec.window_seconds + SHORTEST_PAIRING
    if request.status.peripheral and not _is_unplugged(world, request):
        return False
    return world.window_of(request).approved is None and paired_device(world, request) is None


def has_to_wait(world: World, request: PairingRequest) -> bool:
    """Whether MAX_OPEN other requests of the same namespace come first."""
    namespace = request.metadata.namespace
    unfinished = [
        other
        for other in world.objects.requests
        if other.metadata.namespace == namespace and _is_counted(world, other)
    ]
    # Open ones first, then the oldest.
    first = sorted(unfinished, key=lambda other: other.status.phase != "Open")[:MAX_OPEN]
    return request not in first


def _is_counted(world: World, request: PairingRequest) -> bool:
    """Whether a request has a window on this node, or gets one as soon as it need not wait."""
    if request.finished or request.metadata.deleting:
        return False
    if request.status.phase == "Open":
        return request.adapter in world.owned_adapters()
    return not request.problem and request.adapter in world.radios()


def _is_unplugged(world: World, request: PairingRequest) -> bool:
    return world.bluez.available and request.adapter not in world.radios()
