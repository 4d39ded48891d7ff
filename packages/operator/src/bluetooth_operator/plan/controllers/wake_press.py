"""Decides which controllers get a wake press: those that return after at least ten seconds asleep.

The relay sends the key press when the controller has returned (uinputrelay, `wakepress.py`). A
remote that lost its connection while awake returns within seconds and needs no wake press.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from bluezclient import DeviceDescription, Reason

from ...claims.parameters import Parameters
from ...world import World
from .connected_condition import last_disconnection
from .controller import Controller, controllers, is_connected

SHORTEST_SLEEP = 10.0  # seconds
# The devices that type data, from the Assigned Numbers. 2.6: the appearances card reader and
# barcode scanner among HID devices, and the categories barcode scanner, sensor and weight scale.
_READERS = (0x03C6, 0x03C8)
_READER_CATEGORIES = (0x02C0, 0x0540, 0x0C80)
# 2.8: a mask and a value for the classes of device. Of the peripherals: sensing device, card reader
# and handheld scanner. Of the imaging devices: scanner.
_READER_CLASSES = ((0x1F3C, 0x0510), (0x1F3C, 0x0518), (0x1F3C, 0x0520), (0x1F40, 0x0640))


def gets_wake_press(device: DeviceDescription, all_parameters: Iterable[Parameters]) -> bool:
    """Not a device that types data, because the press would become a part of it."""
    appearance = device.appearance or 0
    class_of_device = device.class_of_device or 0
    is_reader = (
        appearance in _READERS
        or appearance & ~0x3F in _READER_CATEGORIES
        or any(class_of_device & mask == value for mask, value in _READER_CLASSES)
    )
    return not is_reader and all(parameters.wake_press for parameters in all_parameters)


def is_awake(world: World, controller: Controller) -> bool | None:
    """True while connected, False when it has slept for long enough, None if neither is certain."""
    if is_connected(world, controller):
        return True
    reason, since = last_disconnection(world, controller)
    slept = reason is Reason.ASLEEP and world.now - since >= SHORTEST_SLEEP
    return False if slept else None


def deadlines(world: World) -> Iterator[float]:
    """When each sleep is long enough, in seconds since the epoch."""
    for controller in controllers(world):
        reason, since = last_disconnection(world, controller)
        if reason is Reason.ASLEEP:
            yield since + SHORTEST_SLEEP
