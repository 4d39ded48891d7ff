"""Which controller a claim should get: the scheduler takes the first one of a slice that matches.

The order changes only together with the attribute `connected`, or when a user shares a device with
the node, so it causes no writes of its own.
"""

from __future__ import annotations

from ..kinds.conditions import rfc3339, seconds
from ..world import World
from .keys.ownership import Controller, controllers


def is_connected(world: World, controller: Controller) -> bool:
    """Whether the controller's link is up."""
    device = controller.device
    return controller.adapter in world.radios() and device is not None and device.connected


def last_connected_at(world: World, controller: Controller) -> str:
    """When a disconnected controller was last connected; empty if that is not known.

    The time of the condition Connected would not do: it changes when bluetoothd restarts.
    """
    peripheral = world.objects.peripherals.get(controller.address)
    if peripheral is None or is_connected(world, controller):
        return ""
    if not peripheral.status.connected:
        return peripheral.status.last_connected_at
    link = world.bluez.links.get((controller.adapter, controller.address))
    return rfc3339(link.ended if link and link.ended else world.now)


def preferred(world: World) -> list[Controller]:
    """Connected controllers, then the others from the last used; those of the node come last."""

    def rank(controller: Controller) -> tuple[bool, bool, float]:
        peripheral = world.objects.peripherals.get(controller.address)
        is_shared = peripheral is not None and peripheral.spec.shared_with_node
        last = seconds(last_connected_at(world, controller)) or 0
        return is_shared, not is_connected(world, controller), -last

    return sorted(controllers(world), key=rank)
