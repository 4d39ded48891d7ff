"""Removes a device from bluetoothd together with its bond."""

from __future__ import annotations

import asyncio
from contextlib import suppress

from bluezclient._connection.bus import cancel
from bluezclient._connection.reconnect import ReconnectingClient
from bluezclient._errors import DeviceUnknown
from bluezclient._model import Device
from bluezclient._properties import ADAPTER


async def remove_device(bluez: ReconnectingClient, device: Device) -> None:
    """Remove the device and wait until bluetoothd has removed its object.

    bluetoothd can reply before it has deleted the files of the bond, so the operation is complete
    only when the D-Bus object is removed. The wait starts before the call, because a running
    discovery can immediately add a new object at the same path.
    """
    bluez.links.removal_requested(device.key, asyncio.get_running_loop().time())
    connection = bluez.connection
    removed = asyncio.create_task(_until_removed(bluez, device.path))
    try:
        with suppress(DeviceUnknown):
            await connection.call(device.adapter, ADAPTER, "RemoveDevice", "o", device.path)
        await removed
    finally:
        await cancel(removed)


async def _until_removed(bluez: ReconnectingClient, path: str) -> None:
    await bluez.until(lambda state: path not in state.devices, 2 * bluez.call_deadline)
