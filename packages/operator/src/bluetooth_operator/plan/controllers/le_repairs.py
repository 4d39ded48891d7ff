"""Repairs failed LE connections, with the gentlest step that works. `observe.le_faults` has them.

`le_devices` has the step that disturbs nobody: the kernel ends a stuck attempt, and waits for each
device again. Only if that has not helped, the radio is switched off and on.
"""

from __future__ import annotations

from collections.abc import Iterator

from ...names import HID_OVER_GATT
from ...world import World
from ..actions import Disconnect, Reset
from ..keys.host_bonds import host_bonds
from ..keys.pairing_records import is_pairing
from .controller import Controller
from .in_use import devices_in_use_on


def le_repairs(world: World) -> Iterator[Disconnect | Reset]:
    """End the links that carry nothing, and reset the deaf radios that nobody uses."""
    faults = world.le_faults
    of_host = host_bonds(world)
    stale_links = sorted(faults.stale_links - of_host.keys())
    yield from (Disconnect(*key) for key in stale_links if key[0] in world.radios())
    used_by_host = {radio for (radio, _), device in of_host.items() if device.connected}
    for radio in sorted((faults.stalled_radios - used_by_host) & world.radios().keys()):
        if not (devices_in_use_on(world, radio) or is_pairing(world)):
            yield Reset(radio)


def has_failed(world: World, controller: Controller) -> bool:
    """Whether a press would not connect the device, because a connection has failed."""
    device = controller.device
    faults = world.le_faults
    if device is None or HID_OVER_GATT not in device.uuids:
        return False
    is_stuck = any(radio == controller.adapter for radio, _ in faults.stuck_connections)
    return device.key in faults.stale_links or (is_stuck and not device.connected)


def deadlines(world: World) -> Iterator[float]:
    """When to look at the kernel's links again, in seconds since the epoch."""
    if world.le_faults.next_check_at is not None:
        yield world.le_faults.next_check_at
