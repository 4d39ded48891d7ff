"""Which bonded devices must not connect: those with a foreign bond, and the untrusted ones.

bluetoothd's property Trusted is not enough, because a bonded input device connects without it
(BlueZ profiles/input/server.c). Blocked also ends the present connection.
"""

from __future__ import annotations

from collections.abc import Iterator

from bluezclient import Address, Device

from ...names import HID_OVER_GATT
from ...world import World
from ..keys.ownership import foreign_bonds
from .controller import Controller, controllers
from .trust import is_untrusted


def awaits_restart(world: World, controller: Controller) -> bool:
    """Whether a device is trusted again, and of the kind that only a restart unblocks."""
    device = controller.device
    is_blocked = device is not None and device.blocked and HID_OVER_GATT in device.uuids
    return is_blocked and not is_untrusted(world, controller.address)


def unwanted(world: World, adapter: Address) -> Iterator[Device]:
    """The devices of a radio that have to be blocked."""
    yield from foreign_bonds(world, adapter)
    for controller in controllers(world):
        device = controller.device if controller.adapter == adapter else None
        if device is not None and device.bonded and is_untrusted(world, controller.address):
            yield device
