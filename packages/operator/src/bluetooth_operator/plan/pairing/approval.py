"""Decides which device may be paired for a PairingRequest.

A user who can create a PairingRequest can name any address in it. Therefore a request must not pair
a device that another namespace has paired or uses. A bond belongs to the namespace of the request
for which it was made. A label of its Secret records this namespace, so that backups contain it.
"""

from __future__ import annotations

from bluezclient import Address

from ...kinds.pairing_request import PairingRequest
from ...kinds.reasons import Reason
from ...world import World
from ..keys.ownership import is_first_to_approve, paired_device
from ..keys.privacy import awaits_privacy, records
from ..storage.radio_readiness import RadioState, radio_states


def approved_device(world: World, request: PairingRequest) -> Address | None:
    """The device that may be paired now for a request; None if there is none.

    The approval is recorded in the condition Pairing first, and the device's Secret is read.
    """
    device = request.device
    adapter = request.adapter
    if device is None or adapter is None or not is_first_to_approve(world, request):
        return None
    # Bonds that wait for the end of a game keep no other device from being paired.
    is_restarted = awaits_privacy(world) or radio_states(world).get(adapter) is RadioState.LOADING
    if world.is_stale or device in world.objects.unread or is_restarted:
        return None
    if any(records(world)):
        return None  # with a bond and without the record, a radio would stop following the others
    peripheral = world.objects.peripherals.get(device)
    if peripheral is not None and peripheral.metadata.deleting:
        # Its new bond would be removed too.
        return None
    return None if refusal(world, request) else device


def refusal(world: World, request: PairingRequest) -> tuple[Reason, str] | None:
    """Why the device that a request names must not be paired for it; None if it may be."""
    namespace = request.metadata.namespace
    device = request.device
    if device is None or _owners(world, device) <= {namespace}:
        return None
    message = (
        f"{device} belongs to another namespace. Pair it from there, or ask a cluster"
        " administrator to hand it over as docs/how-to/troubleshooting.md says."
    )
    return Reason.DEVICE_NOT_OWNED, message


def _owners(world: World, device: Address) -> set[str]:
    """The namespaces that paired the device; if none is known, those that use it now."""
    stored = world.objects.bonds.get(device)
    owners = {
        request.metadata.namespace
        for request in world.objects.requests
        if paired_device(world, request) == device
    }
    if stored is not None and stored.namespace:
        owners.add(stored.namespace)
    return owners or {claimed.claim.namespace for claimed in world.claims_on(device)}
