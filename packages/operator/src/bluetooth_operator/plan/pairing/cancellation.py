"""Decides how a PairingRequest ends after its user has set `spec.cancel`.

Only the operator knows how far a pairing is. Suppose that a user taps the wrong gamepad and cancels
a second later. If the client simply deleted the request, the gamepad might be paired already, and
nothing would tell the user. So the client asks, and the end of the request is the answer:

* No key has changed yet. The attempt is aborted, and the reason is CanceledByUser.
* The new key exists, or the old key is gone. The attempt goes on, so that the device has a working
  key afterwards, and the request becomes Paired.
* The old key is gone, and the attempt fails or needs a number from the user. No further attempt
  begins, and the reason is CanceledTooLate.
"""

from __future__ import annotations

from ...kinds.pairing_request import PairingRequest
from ...kinds.reasons import Reason
from ...world import World
from ..keys.pairing_records import loaded_keys


def cancellation(world: World, request: PairingRequest) -> tuple[Reason, str]:
    """Return the reason and the message that end a cancelled request which has made no bond."""
    if not _has_removed_old_key(world, request):
        return Reason.CANCELED_BY_USER, "The pairing was cancelled. Nothing was paired."
    message = (
        f"It was too late to cancel: the earlier key of {request.device} had already been removed"
        " from the radio. The operator loads that key again when no device is in use. If the device"
        " does not connect then, pair it again."
    )
    return Reason.CANCELED_TOO_LATE, message


def _has_removed_old_key(world: World, request: PairingRequest) -> bool:
    """Return whether a request has begun to pair a device whose stored bond is now not loaded."""
    stored = world.objects.bonds.get(request.device) if request.device else None
    if stored is None:
        return False
    key = stored.adapter, stored.device
    pairing_record = world.ledger.pairing_records.get(key)
    has_begun = pairing_record is not None and pairing_record.request == request.metadata.uid
    return has_begun and key not in loaded_keys(world)
