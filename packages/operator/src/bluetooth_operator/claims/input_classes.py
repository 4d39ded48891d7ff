"""Computes the input classes of a controller's input nodes, such as `joystick` or `keyboard`.

They are the classes that udev assigns, with one exception. udev's rule calls a gamepad with many
keys a keyboard, such as the Xbox Elite 2. systemd corrects that in its hardware database, which
neither inputid nor the operator contains. So a node with the buttons and a stick of a gamepad is
also a `joystick` if its device is of the kind `gamepad`.
"""

from __future__ import annotations

from collections.abc import Iterable

import inputid
from uinputrelay import Snapshot

from .input_kind import GAMEPAD, udev_classes


def node_classes(snapshot: Snapshot, kind: str) -> frozenset[str]:
    """Return the classes of one evdev node, such as `joystick` or `keyboard`, as udev assigns them.

    `kind` is the kind of the whole device. If it is "gamepad", a node with the buttons and a stick
    of a gamepad is also a `joystick`, even if udev would not say so.
    """
    classes = udev_classes(snapshot.capabilities)
    return classes | {"joystick"} if kind == GAMEPAD and snapshot.has_gamepad_controls else classes


def input_classes(snapshots: Iterable[Snapshot], kind: str) -> tuple[str, ...]:
    """Return the input classes to which any of these input nodes belongs, in udev's order."""
    present = {name for snapshot in snapshots for name in node_classes(snapshot, kind)}
    return tuple(name for name in inputid.CLASSES if name in present)
