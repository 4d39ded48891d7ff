"""Emulated Bluetooth controllers. Each is a process that connects to the virtual radios.

    async with DualSense(logs) as pad:
        await pad.advertise()              # enter pairing mode
        ...                                # the host pairs, and opens HID
        await pad.wait_usable()
        await pad.press("BTN_SOUTH")
        await pad.sleep()                  # disconnect with the reason "power off"
        await pad.wake()                   # reconnect to the host
        await pad.vanish()                 # disappear: the host reports a link timeout

Buttons, keys and axes have the names of the kernel.
"""

from harness.bluetooth.controllers.client import (
    Controller,
    ControllerError,
    Crowd,
    DualSense,
    Headphones,
    Intruder,
    Keyboard,
    Modelled,
    OldKeyboard,
    Remote,
    Sensor,
    SlowPad,
)

__all__ = [
    "Controller",
    "ControllerError",
    "Crowd",
    "DualSense",
    "Headphones",
    "Intruder",
    "Keyboard",
    "Modelled",
    "OldKeyboard",
    "Remote",
    "Sensor",
    "SlowPad",
]
