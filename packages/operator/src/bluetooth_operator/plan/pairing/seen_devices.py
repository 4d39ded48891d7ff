"""Which devices a PairingRequest lists in `status.seen`, and what a user has to know about them."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import replace

from ...kinds.conditions import rfc3339
from ...kinds.metadata import parse_address
from ...kinds.pairing_request import ListedDevice, PairingRequest
from ...world import World

MAX_SEEN = 16
MAX_NAME = 248  # the longest name in the Bluetooth Core specification, vol. 3 part C 3.2.2
# The word for a signal -> the least dBm. It is strong in the same room.
SIGNALS = {"strong": -60, "medium": -75, "weak": -128}
UNKNOWN_RSSI = 127  # Core specification, vol. 4 part E 7.7.65.2


def seen_devices(world: World, request: PairingRequest) -> tuple[ListedDevice, ...]:
    """The devices in the order in which they were seen, also before a restart of the operator.

    If there are too many, devices of an unknown kind, such as beacons, are left out first, and then
    those that are not seen now or have the weakest signal.
    """
    listed = {seen.address: seen for seen in request.status.seen}
    in_range = world.window_of(request).seen
    for seen in in_range:
        address = seen.address.colons
        known = listed.get(address, ListedDevice(first_seen=rfc3339(seen.first_seen)))
        # The strongest one, because each change is another write to the API server.
        signals = (known.signal, _signal(seen.rssi))
        best = next((signal for signal in SIGNALS if signal in signals), "")
        name = seen.name[:MAX_NAME]
        listed[address] = ListedDevice(address, name, known.first_seen, seen.kind, best)
    # The window has the most relevant ones first.
    relevant = dict.fromkeys([*(seen.address.colons for seen in in_range), *listed])
    kept = sorted(relevant, key=lambda address: not listed[address].kind)[:MAX_SEEN]
    return tuple(
        replace(device, used_on=_used_on(world, request, address))
        for address, device in listed.items()
        if address in kept
    )


def _signal(rssi: int | None) -> str:
    """The word for a signal strength in dBm, or an empty text if it is not known."""
    if rssi is None or rssi == UNKNOWN_RSSI:
        return ""
    return next((signal for signal, least in SIGNALS.items() if rssi >= least), "")


def _used_on(world: World, request: PairingRequest, text: str) -> str:
    """The node of another radio to which the device is connected, if it is claimed there."""
    address = parse_address(text)
    known = None if address is None else world.objects.peripherals.get(address)
    if known is None or known.adapter == request.adapter:
        return ""
    return known.status.node if known.status.connected and known.status.claims else ""


def warning(world: World, request: PairingRequest, addresses: Iterable[str]) -> str:
    """Sentences about the first of these devices whose pairing would end a game; or none."""
    for address in addresses:
        if node := _used_on(world, request, address):
            return (
                f" A pod on node {node} is using {address}. A pairing here takes the device from"
                " it."
            )
    return ""
