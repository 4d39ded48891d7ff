"""Which bonded devices must not connect: those with a foreign bond, and the untrusted ones.

bluetoothd's property Trusted is not enough, because a bonded input device connects without it
(BlueZ profiles/input/server.c). Blocked also ends the present connection.

An untrusted input device that has only LE is not blocked, because it would not work
afterwards: bluetoothd 5.87 then creates its input node from a cache before it has read which report
is which, and passes the reports on without their numbers (profiles/input/hog-lib.c:
foreach_hog_chrc, set_numbered). Such a device cannot open a connection, so it is enough that the
radio stops calling it.
"""

from __future__ import annotations

from collections.abc import Iterator

from bluezclient import Address, Device

from ..bonds.ownership import controllers, foreign_bonds
from ..world import World
from .actions import SetBlocked, SetTrusted

HID_OVER_GATT = "00001812-0000-1000-8000-00805f9b34fb"


def is_untrusted(world: World, address: Address) -> bool:
    """Whether a user has set `spec.trusted` of a device to false."""
    peripheral = world.objects.peripherals.get(address)
    return peripheral is not None and not peripheral.spec.trusted


def has_le_input(device: Device) -> bool:
    """Whether the kernel connects the device by itself when that advertises."""
    return HID_OVER_GATT in device.uuids


def keep_out(world: World, adapter: Address) -> Iterator[SetBlocked | SetTrusted]:
    """What remains to be done until no unwanted device can connect to a radio."""
    for device in foreign_bonds(world, adapter):
        if not device.blocked:
            yield SetBlocked(adapter, device.address, True)
    for device in _untrusted(world, adapter):
        if not _has_only_le_input(device):
            if not device.blocked:
                yield SetBlocked(adapter, device.address, True)
        elif device.trusted or device.connected or device.path not in world.uncalled:
            yield SetTrusted(adapter, device.address, False)


def _has_only_le_input(device: Device) -> bool:
    is_le = device.address_type == "random" or device.class_of_device is None  # BR/EDR has a class
    return is_le and has_le_input(device)


def _untrusted(world: World, adapter: Address) -> Iterator[Device]:
    for controller in controllers(world):
        device = controller.device if controller.adapter == adapter else None
        if device is not None and device.bonded and is_untrusted(world, controller.address):
            yield device
