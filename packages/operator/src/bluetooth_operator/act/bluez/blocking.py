"""Blocks and unblocks devices. With an LE input device, bluetoothd 5.87 needs help for both."""

from __future__ import annotations

from contextlib import suppress
from functools import partial

from bluezclient import BluezError, Client

from ...names import HID_OVER_GATT
from ...plan.actions import SetBlocked
from .storage import BondStorage


async def set_blocked(bluez: Client, storage: BondStorage, action: SetBlocked) -> None:
    """Execute the action; raises what the call raises."""
    address = action.device
    adapter = action.adapter
    change = partial(bluez.set_blocked, address, action.blocked, adapter=adapter)
    if HID_OVER_GATT not in bluez.state.require_device(address, adapter).uuids:
        await change()
    elif action.blocked:
        # bluetoothd can crash if it is blocked while it is connected. Disconnect also keeps the
        # kernel from calling an untrusted device (BlueZ src/device.c, dev_disconnect).
        # `plan.controllers.le_kernel_entries` does that for a bond that was loaded while the radio
        # was off.
        with suppress(BluezError):  # a failure must not keep a stranger from being blocked
            await bluez.set_trusted(address, False, adapter=adapter)
            await bluez.disconnect(address, adapter=adapter)
        await change()
    else:
        # The same bluetoothd would create its input node from a cache before it has read which
        # report is which, and pass the reports on without their numbers, so that the kernel drops
        # them (profiles/input/hog-lib.c: foreach_hog_chrc, set_numbered).
        await storage.load((), first=change)
