"""The event types that programs read from each class of device.

A program can use them to receive no other events from a node (EVIOCSMASK). EV_SYN is omitted
because the kernel never filters it. Sources: libinput 1.28 (src/evdev*.c), SDL 3
(src/joystick/linux) and the kernel's Documentation/input/event-codes.rst.
"""

from __future__ import annotations

from ._capabilities import Capabilities
from ._rules import has_keys
from .codes import EV_ABS, EV_KEY, EV_MSC, EV_REL, EV_SW

EVENT_TYPES: dict[str, frozenset[int]] = {
    # MSC_TIMESTAMP is the time of a motion sensor's sample (DualSense, hid-playstation).
    "accelerometer": frozenset({EV_ABS, EV_MSC}),
    "pointingstick": frozenset({EV_KEY, EV_REL}),
    # EV_ABS: the mouse of a virtual machine has absolute axes (QEMU USB Tablet).
    "mouse": frozenset({EV_KEY, EV_REL, EV_ABS}),
    # libinput computes the speed with MSC_TIMESTAMP (hid-multitouch touchpads).
    "touchpad": frozenset({EV_KEY, EV_ABS, EV_MSC}),
    "touchscreen": frozenset({EV_KEY, EV_ABS}),
    "joystick": frozenset({EV_KEY, EV_ABS}),
    # EV_REL: the wheel of a tablet's mouse. MSC_SERIAL identifies the tool (Wacom Intuos).
    "tablet": frozenset({EV_KEY, EV_ABS, EV_REL, EV_MSC}),
    # EV_REL: dials (XP-PEN Artist 22R Pro). EV_ABS: rings and strips (Wacom Intuos pad).
    "tablet_pad": frozenset({EV_KEY, EV_ABS, EV_REL}),
    # No EV_MSC: MSC_SCAN only repeats the key, and other nodes send EV_MSC continuously.
    "key": frozenset({EV_KEY}),
    "keyboard": frozenset({EV_KEY}),
    "switch": frozenset({EV_SW}),
}


def event_types(class_name: str, capabilities: object = None) -> frozenset[int]:
    """Return the EV_* numbers that a program needs to read devices of this class.

    With ``capabilities``, the result fits that device. This matters for one kind of device: a
    device without KEY_* codes that has the class ``key`` because of its wheel needs EV_REL.

    Raises ValueError for an unknown class.
    """
    try:
        types = EVENT_TYPES[class_name]
    except KeyError:
        known = ", ".join(EVENT_TYPES)
        raise ValueError(f"unknown input class {class_name!r}; known: {known}") from None
    device = None if capabilities is None else Capabilities.from_device(capabilities)
    if class_name == "key" and device is not None and not has_keys(device):
        buttons = types if device.ev >> EV_KEY & 1 else frozenset()
        return buttons | {EV_REL}

    return types
