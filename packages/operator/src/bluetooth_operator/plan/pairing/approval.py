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
from ..controllers.trust import is_untrusted
from ..keys.ownership import is_first_to_approve, paired_device
from ..keys.privacy import awaits_privacy, records
from ..storage.radio_readiness import RadioState, radio_states


def approved_device(world: World, request: PairingRequest) -> Address | None:
    """Return the address of the device that may be paired now for a request, or None.

    This is the request's `spec.device`, once the approval is recorded in the condition Pairing and
    the device's Secret has been read. The result is None if the user has cancelled the request, if
    another request approved the device first, if there is a `refusal`, if the device is being
    unpaired, if the cached objects may be outdated, or if bluetoothd is about to be restarted.
    """
    device = request.device
    adapter = request.adapter
    if device is None or adapter is None or not is_first_to_approve(world, request):
        return None
    # Stored bonds whose loading waits for devices in use do not keep another device from being
    # paired.
    is_restarted = awaits_privacy(world) or radio_states(world).get(adapter) is RadioState.LOADING
    if world.is_stale or device in world.objects.unread or is_restarted:
        return None
    if any(records(world)):
        # The Adapter's annotation has to record the followed privacy mode first. With a bond and
        # without that annotation, a radio would stop following the mode of the other radios.
        return None
    if _is_deleted(world, device):
        # The unpairing that is in progress would remove the new bond too.
        return None
    return None if request.spec.cancel or refusal(world, request) else device


def refusal(world: World, request: PairingRequest) -> tuple[Reason, str] | None:
    """Return a reason and a message if a request's device is blocked or has another owner.

    The result is None if the request's namespace may pair the device, or if it names no device.
    """
    device = request.device
    if device is None:
        return None
    if not _owners(world, device) <= {request.metadata.namespace}:
        message = (
            f"{device} belongs to another namespace. Pair it from there, or ask a cluster"
            " administrator to hand it over as docs/how-to/troubleshooting.md says."
        )
        return Reason.DEVICE_NOT_OWNED, message
    if is_untrusted(world, device) and not _is_deleted(world, device):
        # A pairing would replace the working key, and the block would then disconnect the device
        # before bluetoothd has read its services. Such a bond never works.
        message = (
            f"{device} is blocked, and keeps its key. Unblock it with"
            f' "kubectl bluetooth unblock {device}", and press a button on it. If it does not'
            " connect then, start a new pairing."
        )
        return Reason.NOT_TRUSTED, message
    return None


def _is_deleted(world: World, device: Address) -> bool:
    peripheral = world.objects.peripherals.get(device)
    return peripheral is not None and peripheral.metadata.deleting


def _owners(world: World, device: Address) -> set[str]:
    """Return the namespaces that own a device.

    These are the namespaces that paired it or, if none is known, the namespaces whose prepared
    claims contain it.
    """
    stored = world.objects.bonds.get(device)
    owners = {
        request.metadata.namespace
        for request in world.objects.requests
        if paired_device(world, request) == device
    }
    if stored is not None and stored.namespace:
        owners.add(stored.namespace)
    return owners or {claimed.claim.namespace for claimed in world.claims_on(device)}
