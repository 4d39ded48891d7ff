"""Finds the devices in use, which a restart of bluetoothd or a reset of a radio would interrupt.

Many gamepads switch off when the node disconnects them, and their claims may not tolerate a
disconnection. So an operation that disconnects all devices, such as a restart of bluetoothd to load
a key, waits until no device is in use.
"""

from __future__ import annotations

from collections.abc import Sequence

from bluezclient import Address, classify

from ...world import World, derived
from ..claims.loans import is_used_by_pod
from ..controllers.controller import Controller, controllers

MAX_LISTED = 8  # devices in one message


@derived
def devices_in_use(world: World) -> tuple[Controller, ...]:
    """Return the connected devices of this node that a pod uses.

    A device is in use if it is in a prepared claim or is lent to one, or if it is a speaker and a
    pod has claimed its radio for playing sound (the media bus). A device does not count if
    bluetoothd shows it as connected although its link no longer works.
    """
    return tuple(controller for controller in controllers(world) if _is_in_use(world, controller))


def devices_in_use_on(world: World, radio: Address) -> tuple[Controller, ...]:
    """Return the devices that are connected to one radio and that a pod uses."""
    return tuple(controller for controller in devices_in_use(world) if controller.adapter == radio)


def _is_in_use(world: World, controller: Controller) -> bool:
    device = controller.device
    if device is None or not device.connected or device.key in world.le_faults.stale_links:
        return False
    is_speaker = "audioSink" in classify.profile_flags(device.uuids)
    has_sound = is_speaker and controller.adapter in world.claimed_buses
    return has_sound or is_used_by_pod(world, controller.address)


def waiting_for(world: World, these: Sequence[Controller]) -> str:
    """Return two sentences that name the devices that delay an operation, and say how to force it.

    The caller appends them to a sentence about the operation, such as a restart of bluetoothd.
    `these` are the devices in use.
    """
    listed = ", ".join(controller.address.dashes for controller in these[:MAX_LISTED])
    more = f" and {len(these) - MAX_LISTED} more" if len(these) > MAX_LISTED else ""
    return (
        f"That waits until these devices are off or no longer claimed: {listed}{more}."
        f" To disconnect them now, restart the operator's pod on node {world.node}."
    )
