"""Which bonds this node has, and which PairingRequest each new one was made for."""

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
    """The pairing of each device that bluetoothd shows as bonded; empty without a key on disk."""
    bonded = (
        (device.adapter_address, device.address)
        for device in world.bluez.devices.values()
        if device.bonded and device.adapter_address is not None
    )
    return {key: digests(world.files_of(key)) for key in bonded}


@derived
def local_keys(world: World) -> Mapping[BondKey, Digests]:
    """Those, and the ones that are only on the disk, such as those of an unplugged radio."""
    on_disk = {key: digests(files) for key, files in world.changing_files.items()}
    return {key: keys for key, keys in on_disk.items() if keys} | dict(loaded_keys(world))


def pairing_record_of(world: World, key: BondKey) -> PairingRecord | None:
    """The ticket with which the present bond was made; None if it is older than all tickets."""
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
    """The requests with the phase Open, by UID."""
    return {r.metadata.uid: r for r in world.objects.requests if r.status.phase == "Open"}


def is_pairing(world: World) -> bool:
    """Whether a pairing runs, which a restart of bluetoothd would end."""
    return any(window.approved for window in world.windows.values())


def candidate(world: World, request: PairingRequest) -> Address | None:
    """The address under which the device of a request is bonded, if it is."""
    return _identity(world, request) or request.device


def _identity(world: World, request: PairingRequest | None) -> Address | None:
    """The address that the pairing has shown, which differs from an advertised private one.

    `status.peripheral` has it too, because the window is lost when the operator restarts.
    """
    if request is None:
        return None
    window = world.window_of(request)
    return window.bonding or window.paired or parse_address(request.status.peripheral)
