"""Decides the name of a radio.

A Switch Pro Controller or a Joy-Con drops its connection unless the name of the radio starts with
"Nintendo". So a radio without `spec.alias` has that name from the approval of such a controller
until the last one is unpaired.
"""

from __future__ import annotations

from bluezclient import Address, Device, classify, readable

from ...claims.input_kind import ANNOUNCED_GAMEPADS
from ...kinds.pairing_request import PairingRequest
from ...world import World
from .controller import controllers
from .descriptions import description_of, is_switch_controller

NINTENDO = "Nintendo"


def may_be_switch_controller(device: Device) -> bool:
    """Return whether a device that is about to be paired may need a radio named "Nintendo".

    Discovery can report a Bluetooth Classic device seconds before its name, so a gamepad without a
    name counts too.
    """
    is_announced = classify.kind(device.class_of_device, None) in ANNOUNCED_GAMEPADS
    return is_switch_controller(device.name, device.modalias) or (is_announced and not device.name)


def chosen_name(world: World, radio: Address) -> str:
    """Return the name that an administrator has set for a radio, or "" if there is none."""
    adapter = world.objects.adapters.get(radio)
    return readable(adapter.spec.alias) if adapter else ""


def desired_name(world: World, radio: Address) -> str:
    """Return the name that a radio has to have, or "" for bluetoothd's default name."""
    if chosen := chosen_name(world, radio):
        return chosen
    paired = (description_of(pad) for pad in controllers(world) if pad.adapter == radio)
    if any(is_switch_controller(pad.name, pad.modalias) for pad in paired):
        return NINTENDO
    requests = (request for request in world.objects.requests if request.adapter == radio)
    is_approved = any(_approves_switch_controller(world, request) for request in requests)
    return NINTENDO if is_approved else ""


def _approves_switch_controller(world: World, request: PairingRequest) -> bool:
    if request.device is None or request.finished or request.metadata.deleting:
        return False
    device = world.bluez.device(request.device, request.adapter)
    if device is not None and may_be_switch_controller(device):
        return True
    # bluetoothd forgets a device after a failed attempt, but the status still lists it.
    listed = (seen for seen in request.status.seen if seen.address == request.device.colons)
    return any(is_switch_controller(seen.name) for seen in listed)


def name_hint(world: World, radio: Address) -> str:
    """Return a hint, after a space, if `spec.alias` does not suit Switch controllers."""
    chosen = chosen_name(world, radio)
    if not chosen or chosen.startswith(NINTENDO):
        return ""
    return (
        " A Switch controller drops its connection unless the name of the radio starts with"
        f' "{NINTENDO}". An administrator can remove or change spec.alias with'
        f' "kubectl edit adapter {radio.dashes}".'
    )
