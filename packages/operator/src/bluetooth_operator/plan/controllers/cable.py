"""Decides whether a paired controller may feed its pods through a USB cable of the node.

A USB device chooses the Bluetooth address that it claims, and no key proves that address. So a user
has to allow the cable for each controller, with `spec.useCable` of its Peripheral.
"""

from __future__ import annotations

from ...world import World
from .controller import Controller
from .snapshots import snapshots_of
from .trust import is_untrusted
from .unpairing import is_being_unpaired


def may_use_cable(world: World, controller: Controller) -> bool:
    """Return whether the relay may forward the events of a USB device with this address."""
    peripheral = world.objects.peripherals.get(controller.address)
    is_allowed = peripheral is not None and peripheral.spec.use_cable
    return is_allowed and not _is_excluded(world, controller)


def usb_cable_message(world: World, controller: Controller) -> str:
    """Return the message for a device that is on a USB port of the node and delivers no input."""
    plugged_in = f"The device is on a USB cable of node {world.node}"
    if may_use_cable(world, controller):
        return (
            f"{plugged_in}, but delivers no input there. If this lasts for more than a few seconds,"
            " the device cannot use the cable, because it has keys or describes itself differently"
            " on USB. Unplug it, or plug it into a charger instead."
        )
    message = (
        f"{plugged_in}, and pods get no input over USB. Unplug it, or plug it into a charger"
        " instead. Then press a button."
    )
    snapshots = snapshots_of(world, controller)
    fits_cable = any(item.has_gamepad_controls and not item.can_type for item in snapshots)
    if not fits_cable or _is_excluded(world, controller):
        return message
    return (
        f"{message} To play over the cable, run: kubectl patch peripheral"
        f""" {controller.address.dashes} --type=merge -p '{{"spec":{{"useCable":true}}}}'"""
    )


def _is_excluded(world: World, controller: Controller) -> bool:
    address = controller.address
    return is_untrusted(world, address) or is_being_unpaired(world, address)
