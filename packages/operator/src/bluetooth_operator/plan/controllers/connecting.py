"""Which controllers the operator connects: those that wait for it, and those without an input node.

Most controllers connect by themselves, and are never called: if both sides connect at once, the
connection fails (bluez #1765).
"""

from __future__ import annotations

from collections.abc import Iterator

from bluezclient import Address, Device, classify

from ...world import MissingInputNode, World
from ..actions import Call, Reconnect
from .controller import controllers
from .switching_off import is_paused
from .trust import is_untrusted
from .unpairing import is_being_unpaired

REPORT_AFTER = 10.0  # seconds without an input node
RECONNECT_AFTER = 15.0


def connections(world: World) -> Iterator[Call | Reconnect]:
    """A call occupies the radio for seconds, so only claimed devices get one, outside windows."""
    for controller in controllers(world):
        adapter = controller.adapter
        address = controller.address
        device = controller.device
        radio = world.radios().get(adapter)
        is_wanted = not (is_untrusted(world, address) or is_being_unpaired(world, address))
        if not (is_wanted and radio and radio.powered and device and device.bonded):
            continue
        if is_paused(world, controller) or world.relay_state(address).on_usb:
            continue  # the kernel gives a gamepad on a cable no second set of input nodes
        missing = world.missing_nodes.get(address)
        if missing is not None and _reconnect_at(missing) <= world.now:
            yield Reconnect(adapter, address)
        if not device.connected and not world.windows and _is_awaited(world, adapter, device):
            yield Call(adapter, address)


def _is_awaited(world: World, adapter: Address, device: Device) -> bool:
    """Whether a pod needs a device that waits for the host. A speaker may or may not wait."""
    if "audioSink" in classify.profile_flags(device.uuids) and adapter in world.claimed_buses:
        return device.reconnect_mode != "device"
    return device.reconnect_mode == "host" and bool(world.claims_on(device.address))


def lacks_input_node(world: World, address: Address) -> bool:
    """Whether a device has been connected for too long without any input node."""
    missing = world.missing_nodes.get(address)
    return missing is not None and missing.since + REPORT_AFTER <= world.now


def _reconnect_at(missing: MissingInputNode) -> float:
    """The wait doubles, up to an hour, because some devices never get a node.

    The first one does not count: it can be the last moment of a connection that had its nodes.
    """
    return missing.since + RECONNECT_AFTER * (1 << min(max(missing.earlier - 1, 0), 8))


def deadlines(world: World) -> Iterator[float]:
    """When a missing input node is reported and when it is acted on, in seconds since the epoch."""
    for missing in world.missing_nodes.values():
        yield from (missing.since + REPORT_AFTER, _reconnect_at(missing))
