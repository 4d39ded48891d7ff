"""Which controllers the operator connects: those that wait for it, and those without an input node.

Most controllers connect by themselves, and are never called: if both sides connect at once, the
connection fails (bluez #1765).
"""

from __future__ import annotations

from collections.abc import Iterator

from bluezclient import Address

from ..bonds.ownership import controllers
from ..world import World
from .actions import Call, Reconnect
from .blocking import is_untrusted
from .unpairing import is_being_unpaired

REPORT_AFTER = 10.0  # seconds without an input node
RECONNECT_AFTER = 15.0


def connections(world: World) -> Iterator[Call | Reconnect]:
    """A call occupies the radio for seconds, so only claimed devices get one, outside windows."""
    for controller in controllers(world):
        adapter, address, device = controller.adapter, controller.address, controller.device
        radio = world.radios().get(adapter)
        is_wanted = not (is_untrusted(world, address) or is_being_unpaired(world, address))
        if not (is_wanted and radio and radio.powered and device and device.bonded):
            continue
        if lacks_input_node(world, address, RECONNECT_AFTER):
            yield Reconnect(adapter, address)
        is_waiting = device.reconnect_mode == "host" and not device.connected
        if is_waiting and world.claims_on(address) and not world.windows:
            yield Call(adapter, address)


def lacks_input_node(world: World, address: Address, seconds: float = REPORT_AFTER) -> bool:
    """Whether a device has been connected for this time without any input node."""
    return address in world.nodes_missing_since and (
        world.nodes_missing_since[address] + seconds <= world.now
    )


def instants(world: World) -> Iterator[float]:
    """When a missing input node is reported and when it is acted on, in seconds since the epoch."""
    for since in world.nodes_missing_since.values():
        yield from (since + REPORT_AFTER, since + RECONNECT_AFTER)
