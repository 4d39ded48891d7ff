"""Decides which controllers the operator connects or reconnects.

Most controllers connect by themselves, and the operator does not connect to them: if both sides
connect at once, the connection fails (bluez #1765). There are two exceptions. The operator connects
a claimed or lent device that waits for its host to do so. It also reconnects an input device that
is connected but has no input node. `plan.pairing.resumption` finishes an interrupted pairing.
"""

from __future__ import annotations

from collections.abc import Iterator

from bluezclient import Address, Device, classify

from ...world import World
from ..actions import Call, Reconnect
from ..claims.loans import is_used_by_pod
from ..claims.switching_off import is_paused
from ..controllers.controller import controllers
from ..controllers.missing_input_node import reconnect_at
from ..controllers.trust import is_untrusted
from ..controllers.unpairing import is_being_unpaired
from ..radio_ownership import local_radios


def connections(world: World) -> Iterator[Call | Reconnect]:
    """Yield the actions that connect waiting devices, and reconnect devices without an input node.

    A connection attempt occupies the radio for seconds. So the operator connects a waiting device
    only if a pod needs it, and only while no pairing window is open.
    """
    for controller in controllers(world):
        adapter = controller.adapter
        address = controller.address
        device = controller.device
        radio = local_radios(world).get(adapter)
        is_wanted = not (is_untrusted(world, address) or is_being_unpaired(world, address))
        if not (is_wanted and radio and radio.powered and device and device.bonded):
            continue
        if is_paused(world, controller) or world.relay_state(address).on_usb:
            continue  # the kernel gives a gamepad on a cable no second set of input nodes
        missing = world.missing_nodes.get(address)
        if missing is not None and world.has_reached(reconnect_at(missing)):
            yield Reconnect(adapter, address)
        if not device.connected and not world.windows and _is_awaited(world, adapter, device):
            yield Call(adapter, address)


def _is_awaited(world: World, adapter: Address, device: Device) -> bool:
    """Return whether a pod needs a device that waits for the host to connect it.

    A speaker may or may not wait for the host. It counts if a pod has claimed its radio for playing
    sound (the media bus), unless it declares that it reconnects by itself.
    """
    if "audioSink" in classify.profile_flags(device.uuids) and adapter in world.claimed_buses:
        return device.reconnect_mode != "device"
    return device.reconnect_mode == "host" and is_used_by_pod(world, device.address)
