"""Ends the connection that the pairing of an LE sensor leaves behind.

A sensor does not advertise while it is connected, so the programs of the node would not find it.
"""

from __future__ import annotations

from contextlib import suppress

from bluezclient import BluezError, Client, Device, State
from bluezclient.classify import is_input_device

SERVICES_WITHIN = 30.0  # seconds


async def release(client: Client, paired: Device) -> None:
    """Disconnect a newly paired LE device if its services show that it is not an input device.

    This waits up to `SERVICES_WITHIN` seconds for the services, and ignores errors of bluetoothd.
    """

    def is_known(state: State) -> bool:
        device = state.devices.get(paired.path)
        return device is None or device.services_resolved or not device.connected

    if not _may_be_sensor(paired):
        return
    with suppress(BluezError):
        device = (await client.until(is_known, SERVICES_WITHIN)).devices.get(paired.path)
        if device is not None and device.connected and _may_be_sensor(device):
            await client.disconnect(device.address, adapter=device.adapter_address)


def _may_be_sensor(device: Device) -> bool:
    is_le_only = device.class_of_device is None
    return is_le_only and not is_input_device(None, device.appearance, device.uuids)
