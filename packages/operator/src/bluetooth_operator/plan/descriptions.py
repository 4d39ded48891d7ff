"""What a controller says about itself: its name, type and services."""

from __future__ import annotations

from bluezclient import Address, DeviceDescription

from ..world import World
from .keys.ownership import Controller, controllers


def description_of(controller: Controller) -> DeviceDescription:
    """The name, type and services of the controller, from bluetoothd or from its stored bond."""
    if controller.device is not None:
        return DeviceDescription.from_device(controller.device)
    if controller.stored is not None:
        return DeviceDescription.from_bond(controller.stored.files.get("info", b""))
    return DeviceDescription()


def description_at(world: World, address: Address) -> DeviceDescription:
    """The description of the controller with this address; an empty one if it is not known."""
    known = (description_of(each) for each in controllers(world) if each.address == address)
    return next(known, DeviceDescription())
