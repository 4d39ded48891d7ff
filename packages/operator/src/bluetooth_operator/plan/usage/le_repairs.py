"""Repairs failed LE connections with the least disruptive step that works.

`observe.le_faults` detects the failures. The first step disturbs no connected device, and
is planned in `le_kernel_entries`: the kernel cancels a stuck connection attempt, and waits for each
device again. Only if that has not helped does this module switch the radio off and on. This module
also disconnects stale links, which bluetoothd shows as connected although they carry no input.
"""

from __future__ import annotations

from collections.abc import Iterator

from ...names import HID_OVER_GATT
from ...world import World
from ..actions import Disconnect, Reset
from ..controllers.controller import Controller
from ..keys.host_bonds import host_bonds
from ..keys.pairing_records import is_pairing
from ..radio_ownership import local_radios, used_radios
from .devices_delaying_restart import devices_in_use_on


def le_repairs(world: World) -> Iterator[Disconnect | Reset]:
    """Yield the actions that end stale LE connections, and that switch stalled radios off and on.

    A link is stale if bluetoothd shows it as connected although it carries no input. A radio
    is stalled if an LE connection attempt on it does not end. It is reset only while no pod uses
    any of its devices and no pairing runs. Devices that belong to the computer's own bluetoothd are
    never disconnected.
    """
    faults = world.le_faults
    host_devices = host_bonds(world)
    stale_links = sorted(faults.stale_links - host_devices.keys())
    yield from (Disconnect(*key) for key in stale_links if key[0] in local_radios(world))
    used_by_host = {radio for (radio, _), device in host_devices.items() if device.connected}
    for radio in sorted((faults.stalled_radios - used_by_host) & used_radios(world)):
        if not (devices_in_use_on(world, radio) or is_pairing(world)):
            yield Reset(radio)


def has_failed(world: World, controller: Controller) -> bool:
    """Return whether a failed LE connection keeps a button press from connecting this controller.

    This is the case if bluetoothd shows the controller as connected although its link carries no
    input, or if the controller is disconnected and a connection attempt on its radio does not end.
    """
    device = controller.device
    faults = world.le_faults
    if device is None or HID_OVER_GATT not in device.uuids:
        return False
    is_stuck = any(radio == controller.adapter for radio, _ in faults.stuck_connections)
    return device.key in faults.stale_links or (is_stuck and not device.connected)
