"""Check that no device is prepared for two claims at the same time.

If a pod is force-deleted, its claim is deallocated while its containers still run, and its device
can be allocated again (kubernetes #141471, #131617). The second claim is refused until the first
one is unprepared, unless either has admin access, or they have different shares of the device.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from ._model import Allocation, Claim, ClaimRef, Prepared, Refused

#: A device that a claim uses: still being prepared, or prepared.
DeviceUse = Allocation | Prepared


def refuse_overlap(claim: Claim, others: Mapping[ClaimRef, Sequence[DeviceUse]]) -> None:
    """Raise Refused if another claim in `others` uses a device of `claim`."""
    for device in claim.allocations:
        for ref, other_devices in others.items():
            if ref.uid != claim.uid and any(_conflict(device, other) for other in other_devices):
                raise Refused(
                    f"device {device.device} of pool {device.pool} is still prepared for claim "
                    f"{ref} (UID {ref.uid}); it is free once the kubelet has unprepared that claim",
                    "DeviceInUse",
                )


def _conflict(one: DeviceUse, other: DeviceUse) -> bool:
    if (one.pool, one.device) != (other.pool, other.device) or one.admin_access:
        return False
    are_shares = one.share_id is not None and other.share_id is not None
    return not other.admin_access and (not are_shares or one.share_id == other.share_id)
