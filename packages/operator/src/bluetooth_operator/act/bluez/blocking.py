"""Blocks and unblocks devices in bluetoothd.

For an LE input device, both need a workaround for a bug in bluetoothd 5.87.
"""

from __future__ import annotations

from contextlib import suppress
from functools import partial

from bluezclient import BluezError, Client

from ...names import HID_OVER_GATT
from ...plan.actions import SetBlocked
from .storage import BondStorage


async def set_blocked(bluez: Client, storage: BondStorage, action: SetBlocked) -> None:
    """Block or unblock a device in bluetoothd. Errors of the calls are passed on.

    An LE input device is disconnected before it is blocked, and bluetoothd is restarted after such
    a device was unblocked.
    """
    address = action.device
    adapter = action.adapter
    change = partial(bluez.set_blocked, address, action.blocked, adapter=adapter)
    if HID_OVER_GATT not in bluez.state.require_device(address, adapter).uuids:
        await change()
    elif action.blocked:
        # bluetoothd can crash if the device is blocked while it is connected. Disconnect also keeps
        # the kernel from connecting an untrusted device again (BlueZ src/device.c, dev_disconnect).
        # For a bond that was loaded while the radio was off, `plan.usage.le_kernel_entries`
        # does that instead. The device has to be blocked even if the next two calls fail.
        with suppress(BluezError):
            await bluez.set_trusted(address, False, adapter=adapter)
            await bluez.disconnect(address, adapter=adapter)
        await change()
    else:
        # Without a restart, bluetoothd would create the device's input node from a cache before it
        # has read which report is which. It would then pass the reports on without their numbers,
        # and the kernel would drop them (profiles/input/hog-lib.c: foreach_hog_chrc, set_numbered).
        await storage.load((), first=change)
