"""Decides which bonded devices bluetoothd has to block, and whether unblocking needs a restart.

A device is blocked if a user has set its `spec.trusted` to false, or if its bond belongs to neither
the operator nor the host computer, for example because it has paired without approval.

Clearing bluetoothd's property Trusted is not enough, because a bonded input device can connect
without it (BlueZ profiles/input/server.c). The property Blocked refuses new connections, and also
ends the current connection.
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
    """Return whether a blocked device is trusted again, but needs a restart of bluetoothd to work.

    This applies only to LE input devices (HID over GATT); `act.bluez.blocking` explains why.
    """
    device = controller.device
    is_blocked = device is not None and device.blocked and HID_OVER_GATT in device.uuids
    return is_blocked and not is_untrusted(world, controller.address)


def devices_to_block(world: World, adapter: Address) -> Iterator[Device]:
    """Yield the bonded devices of a radio whose connections bluetoothd must refuse.

    These are the devices whose `spec.trusted` is false, and the devices whose bond on this radio
    belongs to neither the operator nor the host computer. Devices that are already blocked are
    included.
    """
    yield from foreign_bonds(world, adapter)
    for controller in controllers(world):
        device = controller.device if controller.adapter == adapter else None
        if device is not None and device.bonded and is_untrusted(world, controller.address):
            yield device
