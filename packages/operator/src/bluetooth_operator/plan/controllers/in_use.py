"""Who would lose a game or the sound if bluetoothd were restarted, or a radio switched off.

Many gamepads switch off when the node disconnects them, and their claims may not tolerate that.
So whatever disconnects all devices waits until there are no players.
"""

from __future__ import annotations

from collections.abc import Sequence

from bluezclient import Address, classify

from ...world import World, derived
from .controller import Controller, controllers

MAX_LISTED = 8  # devices in one message


@derived
def devices_in_use(world: World) -> tuple[Controller, ...]:
    """The connected devices of this node that a pod uses."""
    return tuple(controller for controller in controllers(world) if _is_in_use(world, controller))


def devices_in_use_on(world: World, radio: Address) -> tuple[Controller, ...]:
    """Those of one radio."""
    return tuple(controller for controller in devices_in_use(world) if controller.adapter == radio)


def _is_in_use(world: World, controller: Controller) -> bool:
    device = controller.device
    if device is None or not device.connected or device.key in world.le_faults.stale_links:
        return False
    is_speaker = "audioSink" in classify.profile_flags(device.uuids)
    has_sound = is_speaker and controller.adapter in world.claimed_buses
    return has_sound or bool(world.claims_on(controller.address))


def waiting_for(world: World, these: Sequence[Controller]) -> str:
    """Two sentences that follow what has to be done: what that waits for, and how to force it."""
    listed = ", ".join(controller.address.dashes for controller in these[:MAX_LISTED])
    more = f" and {len(these) - MAX_LISTED} more" if len(these) > MAX_LISTED else ""
    return (
        f"That waits until these devices are off or no longer claimed: {listed}{more}."
        f" To disconnect them now, restart the operator's pod on node {world.node}."
    )
