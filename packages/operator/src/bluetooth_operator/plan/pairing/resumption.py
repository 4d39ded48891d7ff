"""Finishes a pairing that a restart of the operator has interrupted after the bond was made.

The last step of a pairing opens the HID channels of a classic (not LE) input device. Gamepads of
Sony, Microsoft and Nintendo wait for that, and send no input without it. So the restarted operator
tries it once, and the PairingRequest stays Open meanwhile. The user would otherwise press a button
during the attempt, and a connection fails if both sides begin it at once (bluez #1765).
"""

from __future__ import annotations

from collections.abc import Iterator

from ... import names
from ...kinds.pairing_request import PairingRequest
from ...world import World
from ..actions import OpenInput
from ..controllers.trust import is_untrusted
from ..controllers.unpairing import is_being_unpaired
from ..keys.ownership import paired_device
from ..radio_ownership import local_radios


def remaining_steps(world: World, request: PairingRequest) -> Iterator[OpenInput]:
    """Yield the action that opens the HID channels, if a request's pairing ended without that."""
    adapter = request.adapter
    address = paired_device(world, request)
    uid = request.metadata.uid
    if adapter is None or address is None:
        return
    if world.window_of(request).approved is not None or world.finished_pairings.get(address) == uid:
        return
    if is_untrusted(world, address) or is_being_unpaired(world, address):
        return
    radio = local_radios(world).get(adapter)
    device = world.bluez.device(address, adapter)
    if not (radio and radio.powered and device and names.HID in device.uuids):
        return
    relayed = world.relay_state(address)
    if not (relayed.on_usb or any(node.connected for node in relayed.nodes)):
        yield OpenInput(adapter, address, uid)
