"""The input classes of a controller's nodes: those of udev, with one exception.

udev's rule calls a gamepad with many keys a keyboard, such as the Xbox Elite 2. systemd corrects
that in its hardware database, which neither inputid nor the operator has. So a node with the
buttons and a stick of a gamepad is also a `joystick` if its device announces itself as one.
"""

from __future__ import annotations

from collections.abc import Iterable

import inputid
from bluezclient import DeviceDescription, classify
from uinputrelay import Snapshot

GAMEPADS = ("gamepad", "joystick")


def node_classes(snapshot: Snapshot, device: DeviceDescription) -> frozenset[str]:
    """The classes of one node."""
    classes = frozenset(inputid.classes(snapshot.capabilities))
    if "joystick" in classes or not snapshot.has_gamepad_controls:
        return classes
    is_gamepad = classify.kind(device.class_of_device, device.appearance) in GAMEPADS
    return classes | {"joystick"} if is_gamepad else classes


def input_classes(snapshots: Iterable[Snapshot], device: DeviceDescription) -> tuple[str, ...]:
    """The classes that any of the nodes has, in udev's order."""
    present = {name for snapshot in snapshots for name in node_classes(snapshot, device)}
    return tuple(name for name in inputid.CLASSES if name in present)
