"""The health of claimed controllers, which the kubelet shows in the status of their pods."""

from __future__ import annotations

from collections.abc import Mapping

from ..world import World
from .controllers.controller import controllers
from .peripherals import conditions_of

# By the name of a device: whether it is healthy, and a message.
Health = Mapping[str, tuple[bool, str]]


def health(world: World) -> Health:
    """A controller is healthy while it is Ready, even while it is asleep."""
    claimed = {each.address for each in world.prepared}
    gone = False, f"The device is no longer paired with a radio of node {world.node}."
    found = dict.fromkeys((address.dashes for address in claimed), gone)
    for controller in controllers(world):
        peripheral = world.objects.peripherals.get(controller.address)
        if controller.address in claimed and peripheral is None:
            del found[controller.address.dashes]  # not known until its Peripheral exists
        elif controller.address in claimed and peripheral is not None:
            ready, *_, connected = conditions_of(world, peripheral, controller)
            shown = connected if ready.holds else ready
            found[controller.address.dashes] = ready.holds, shown.message
    return found
