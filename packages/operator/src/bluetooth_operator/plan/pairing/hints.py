"""The likely causes of a pairing that does not succeed. They are the same at each of its stages."""

from __future__ import annotations

from collections.abc import Iterator

from bluezclient import Address

from ...kinds.metadata import parse_address
from ...kinds.pairing_request import PairingRequest, PairingRequestStatus
from ...settings.keys import MAIN, Key
from ...world import World

SILENT_AFTER = 30.0  # seconds


def busy_radio(world: World, request: PairingRequest) -> str:
    """Two sentences if other devices are connected to the radio; else an empty text."""
    devices = world.bluez.devices_of(request.adapter) if request.adapter else ()
    count = sum(device.connected and device.address != request.device for device in devices)
    if not count:
        return ""
    subject, them = ("1 device is", "it") if count == 1 else (f"{count} devices are", "them")
    return (
        f" {subject} connected to this radio, and some small radios cannot search or pair then."
        f" Switch {them} off."
    )


def without_le(world: World, request: PairingRequest) -> str:
    """Return sentences about a radio that cannot see LE devices, or an empty text."""
    unseen = "so it cannot see Xbox controllers, most remotes and many keyboards"
    if request.adapter in world.radio_faults.without_le:
        return (
            f" This radio does not support Bluetooth Low Energy, {unseen}. They need a radio with"
            " Bluetooth 4.0 or later."
        )
    if world.settings.values.get(Key(MAIN, "General", "ControllerMode")) == "bredr":
        return (
            f" Bluetooth Low Energy is switched off on this radio, {unseen}. Remove"
            " ControllerMode=bredr from the ConfigMap bluetoothd."
        )
    return ""


def silence(world: World, request: PairingRequest, status: PairingRequestStatus) -> str:
    """Return the text of `busy_radio` if the radio has not found the device for a while.

    Before an approval that is any input device: a busy radio may still hear beacons.
    """
    if request.device is None:
        is_found = any(seen.kind for seen in status.seen)
    else:
        is_found = any(seen.address == request.device.colons for seen in status.seen)
    is_due = world.now >= _silent_at(world, request, status)
    return busy_radio(world, request) if is_due and not is_found else ""


def _silent_at(world: World, request: PairingRequest, status: PairingRequestStatus) -> float:
    window = request.spec.window_seconds
    opened_at = world.now if status.closes_at is None else status.closes_at - window
    return opened_at + min(SILENT_AFTER, window)


def next_address(world: World, request: PairingRequest, status: PairingRequestStatus) -> str:
    """Sentences about another address that the approved device may have now; or an empty text."""
    if request.device is None:
        return ""
    # In the order in which they were first seen. Only those after the device can be its next ones.
    listed = [address for seen in status.seen if (address := parse_address(seen.address))]
    later = listed[listed.index(request.device) + 1 :] if request.device in listed else listed
    latest = request.device
    for address in later:
        if address not in world.objects.peripherals and _is_next_to(address, latest):
            latest = address
    if latest == request.device:
        return ""
    return (
        f" {latest} was seen, and some devices have another address each time they are in pairing"
        f" mode. If it is the same device, start a new pairing with {latest}."
    )


def _is_next_to(address: Address, other: Address) -> bool:
    """Whether two addresses differ by one: as numbers, or in one of their bytes."""
    first, second = (bytes.fromhex(each.dashes.replace("-", "")) for each in (address, other))
    steps = [(one - two) % 256 for one, two in zip(first, second, strict=True) if one != two]
    return steps in ([1], [255]) or abs(int.from_bytes(first) - int.from_bytes(second)) == 1


def deadlines(world: World) -> Iterator[float]:
    """When each open window has been silent for long enough, in seconds since the epoch."""
    for request in world.objects.requests:
        if request.status.phase == "Open" and busy_radio(world, request):
            yield _silent_at(world, request, request.status)
