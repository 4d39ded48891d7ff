"""Lists the keys on this node, and finds the PairingRequest for which each new key was made.

bluetoothd stores a key without saying when or for whom it was made. Suppose that the operator's
container restarts just after a user has paired a gamepad again. The disk then contains one key for
the gamepad and its Secret contains another, and the keys do not show which is newer.

So just before each pairing, the operator writes a `PairingRecord` into its ledger. The record names
the request and the device, and lists digests of the keys that the radio had at that moment. If the
gamepad now has a key that is not in that list, the recorded pairing has made it.
`plan.keys.bond_states` then decides whether that key replaces the key in the Secret.
"""

from __future__ import annotations

from collections.abc import Mapping

from bluezclient import Address
from bluezclient.storage import same_digests

from ...kinds.ledger import BondKey, Digests, PairingRecord, digests
from ...kinds.metadata import parse_address
from ...kinds.pairing_request import PairingRequest
from ...world import World, derived


@derived
def loaded_keys(world: World) -> Mapping[BondKey, Digests]:
    """Return the key digests of each bond that bluetoothd has loaded, by radio and device.

    The digests are computed from the bond's files, so they are empty if no key is on disk.
    """
    bonded = (
        (device.adapter_address, device.address)
        for device in world.bluez.devices.values()
        if device.bonded and device.adapter_address is not None
    )
    return {key: digests(world.files_of(key)) for key in bonded}


@derived
def local_keys(world: World) -> Mapping[BondKey, Digests]:
    """Return the key digests of the bonds on this node, by radio and device.

    The result includes every bond that bluetoothd has loaded, and each bond in the ledger whose key
    is only on disk, such as a bond of an unplugged radio.
    """
    on_disk = {key: digests(files) for key, files in world.changing_files.items()}
    return {key: keys for key, keys in on_disk.items() if keys} | dict(loaded_keys(world))


def pairing_record_of(world: World, key: BondKey) -> PairingRecord | None:
    """Return the record of the pairing that made the present key of a bond on this node.

    The operator writes such a record just before it pairs a device, and names the PairingRequest in
    it. Returns None if this node has no such bond, if no pairing of the device is recorded, or if
    the key already existed before the recorded pairing. If several records match, the latest
    counts.
    """
    adapter, device = key
    keys = local_keys(world).get(key)
    requests = open_requests(world)
    pairing_records = (
        pairing_record
        for (radio, approved), pairing_record in world.ledger.pairing_records.items()
        if radio == adapter
        and device in (approved, _identity(world, requests.get(pairing_record.request)))
        and keys is not None
        and not (
            device in pairing_record.before and same_digests(pairing_record.before[device], keys)
        )
    )
    return max(pairing_records, key=lambda pairing_record: pairing_record.number, default=None)


@derived
def open_requests(world: World) -> Mapping[str, PairingRequest]:
    """Return the PairingRequests whose phase is Open, by their UID."""
    return {
        request.metadata.uid: request
        for request in world.objects.requests
        if request.status.phase == "Open"
    }


def is_pairing(world: World) -> bool:
    """Return whether this node is pairing a device now, which restarting bluetoothd would abort."""
    return any(window.approved for window in world.windows.values())


def candidate(world: World, request: PairingRequest) -> Address | None:
    """Return the address under which to look for the bond of a PairingRequest's device.

    That is the identity address that the pairing has revealed, or else the address that the user
    approved. Returns None if neither is known. The bond need not exist.
    """
    return _identity(world, request) or request.device


def _identity(world: World, request: PairingRequest | None) -> Address | None:
    """Return the identity address that a request's pairing has revealed, or None if it is unknown.

    It differs from the approved address if the device advertised a private address. The state of
    the pairing window is lost when the operator restarts, so `status.peripheral` is read as well.
    """
    if request is None:
        return None
    window = world.window_of(request)
    return window.bonding or window.paired or parse_address(request.status.peripheral)
