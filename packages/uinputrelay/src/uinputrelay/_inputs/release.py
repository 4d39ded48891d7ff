"""Release the keys that were pressed when a device disconnected, if its input node remains.

bluetoothd keeps the input nodes of keyboards (UserspaceHID=persist) and does not notify the kernel,
which then repeats a pressed key forever. Events that are written to the node count as the device's
own (drivers/input/evdev.c, evdev_write), so they end the repeat, and reach the mirror or the host.
"""

from __future__ import annotations

import os
from functools import partial

from .._kernel import ioctls
from .._kernel.restpositions import rest_positions
from .._kernel.state import at_rest, difference
from .._kernel.statereader import StateReader
from .._model import DesiredState
from .._snapshot import Snapshot
from .discovery import InputNode
from .source import open_checked


def disconnected(before: DesiredState, desired: DesiredState) -> set[str]:
    """Return the addresses of the devices that have disconnected between two states."""
    known = {peripheral.address: peripheral.last_disconnection for peripheral in before.peripherals}
    return {
        peripheral.address
        for peripheral in desired.peripherals
        if peripheral.last_disconnection not in ("", known.get(peripheral.address))
        # A relay that starts while a key is held must not take an old disconnection for a new one.
        and (peripheral.address in known or not peripheral.awake)
    }


def release(node: InputNode, snapshot: Snapshot) -> None:
    """Write events to an input node that release its keys and contacts and reset its axes.

    The axes move to their rest positions. Raises OSError or WrongDeviceError.
    """
    fd = open_checked(node.path, node.identity, os.O_RDWR)
    try:
        held = StateReader(snapshot.absinfo).read(fd)
        for frame in difference(held, at_rest(held, rest_positions(snapshot))):
            os.write(fd, ioctls.encode(frame))
    finally:
        ioctls.in_background(partial(os.close, fd))
