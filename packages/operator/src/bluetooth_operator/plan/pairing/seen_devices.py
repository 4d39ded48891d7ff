"""Builds a PairingRequest's `status.seen`, and warns about devices that are in use elsewhere."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import replace

from ...kinds.conditions import rfc3339
from ...kinds.metadata import parse_address
from ...kinds.pairing_request import ListedDevice, PairingRequest
from ...world import World

MAX_SEEN = 16
MAX_NAME = 248  # the longest name in the Bluetooth Core specification, vol. 3 part C 3.2.2
# The lowest signal strength in dBm for each word. The signal of a device in the same room is
# strong.
SIGNALS = {"strong": -60, "medium": -75, "weak": -128}
UNKNOWN_RSSI = 127  # Core specification, vol. 4 part E 7.7.65.2


def seen_devices(world: World, request: PairingRequest) -> tuple[ListedDevice, ...]:
    """Return the devices for a request's `status.seen`, in the order in which they were first seen.

    Devices that the status already lists are kept, so the list survives a restart of the operator.
    If there are more than `MAX_SEEN`, devices of an unknown kind, such as beacons, are left out
    first. Next are the devices that are not seen now or have the weakest signal.
    """
    listed = {seen.address: seen for seen in request.status.seen}
    in_range = world.window_of(request).seen
    for seen in in_range:
        address = seen.address.colons
        known = listed.get(address, ListedDevice(first_seen=rfc3339(seen.first_seen)))
        # Report the strongest signal so far, because each change is another write to the API
        # server.
        signals = (known.signal, _signal(seen.rssi))
        best = next((signal for signal in SIGNALS if signal in signals), "")
        name = seen.name[:MAX_NAME]
        listed[address] = ListedDevice(address, name, known.first_seen, seen.kind, best)
    # The window lists the most relevant devices first.
    relevant = dict.fromkeys([*(seen.address.colons for seen in in_range), *listed])
    kept = sorted(relevant, key=lambda address: not listed[address].kind)[:MAX_SEEN]
    return tuple(
        replace(device, used_on=_used_on(world, request, address))
        for address, device in listed.items()
        if address in kept
    )


def _signal(rssi: int | None) -> str:
    """Return "strong", "medium" or "weak" for a signal strength in dBm, or "" if unknown."""
    if rssi is None or rssi == UNKNOWN_RSSI:
        return ""
    return next((signal for signal, least in SIGNALS.items() if rssi >= least), "")


def _used_on(world: World, request: PairingRequest, text: str) -> str:
    """Return the node on which a device is connected and claimed through another radio, or "".

    `text` is the address of the device. Another radio is any radio except the request's.
    """
    address = parse_address(text)
    known = None if address is None else world.objects.peripherals.get(address)
    if known is None or known.adapter == request.adapter:
        return ""
    is_used = known.status.claims or known.status.guest
    return known.status.node if known.status.connected and is_used else ""


def warning(world: World, request: PairingRequest, addresses: Iterable[str]) -> str:
    """Return a warning that pairing one of these devices would take it away from a pod, or "".

    The warning names the first device that is connected to another radio and claimed there. It
    begins with a space, so that it can be appended to a message.
    """
    for address in addresses:
        if node := _used_on(world, request, address):
            return (
                f" A pod on node {node} is using {address}. A pairing here takes the device from"
                " it."
            )
    return ""
