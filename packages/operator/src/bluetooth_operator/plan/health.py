"""The health of claimed controllers, which the kubelet shows in the status of their pods."""

from __future__ import annotations

from collections.abc import Mapping

from ..world import World
from .claims.readers import why_withheld
from .controllers.controller import controllers
from .peripherals import conditions_of

# Maps the name of a device to whether the device is healthy, and a message.
Health = Mapping[str, tuple[bool, str]]


def health(world: World) -> Health:
    """Return whether each controller in a prepared claim is healthy, with a message for the user.

    A controller is healthy while its condition Ready is True, even if it is asleep. A claimed
    controller is unhealthy if it is no longer paired on this node, or if its input is withheld. A
    paired controller is left out until its Peripheral exists.
    """
    claimed = {prepared.address for prepared in world.prepared}
    gone = False, f"The device is no longer paired with a radio of node {world.node}."
    by_device = dict.fromkeys((address.dashes for address in claimed), gone)
    for controller in controllers(world):
        peripheral = world.objects.peripherals.get(controller.address)
        if controller.address in claimed and peripheral is None:
            del by_device[controller.address.dashes]  # not known until its Peripheral exists
        elif controller.address in claimed and peripheral is not None:
            ready, *_, connected = conditions_of(world, peripheral, controller)
            is_healthy = ready.holds and not why_withheld(world, controller.address)
            shown = connected if is_healthy else ready
            by_device[controller.address.dashes] = is_healthy, shown.message
    return by_device
