"""Chooses the controllers that the relay serves if a node has more than its limit."""

from __future__ import annotations

from bluezclient import Address
from uinputrelay import MAX_PERIPHERALS

from ...world import World, derived
from ..controllers.controller import controllers


@derived
def relayed_devices(world: World) -> frozenset[Address]:
    """Return the addresses of the controllers that the relay serves, at most `MAX_PERIPHERALS`.

    If there are more controllers, the controllers that the relay already serves take precedence, so
    that they keep their mirrors.
    """
    known = {state.address for state in (world.relay.peripherals if world.relay else ())}
    addresses = (controller.address for controller in controllers(world))
    return frozenset(
        sorted(addresses, key=lambda address: address.colons not in known)[:MAX_PERIPHERALS]
    )
