"""Read the emulated thermometer as programs of the node do: thermometer.py HOW ADDRESS.

HOW is `bleak`, `private` for the value that needs a bond, or `habluetooth`, which uses the libraries
of Home Assistant in the way that it does.
"""

import asyncio
import sys

from bleak import BleakClient


async def _with_bleak(address: str, characteristic: str) -> None:
    async with BleakClient(address, timeout=120) as client:
        print("read", (await client.read_gatt_char(characteristic)).decode())


async def _with_habluetooth(address: str) -> None:
    import bleak_retry_connector
    import bluetooth_adapters
    import habluetooth

    class Manager(habluetooth.BluetoothManager):  # type: ignore[misc]
        def _discover_service_info(self, _info: object) -> None:
            pass

    adapters = bluetooth_adapters.get_adapters()
    slots = bleak_retry_connector.BleakSlotManager()
    await slots.async_setup()
    manager = Manager(adapters, slots)
    habluetooth.set_manager(manager)
    await manager.async_setup()
    mode = habluetooth.BluetoothScanningMode.ACTIVE
    scanner = habluetooth.HaScanner(mode, "hci0", adapters.adapters["hci0"]["address"])
    scanner.async_setup()
    manager.async_register_scanner(scanner, connection_slots=5)
    await scanner.async_start()
    while not (seen := manager.async_last_service_info(address, True)):  # noqa: ASYNC110
        await asyncio.sleep(0.5)
    print("heard", *(data.hex() for data in seen.service_data.values()), flush=True)
    wrapper = habluetooth.HaBleakClientWrapper
    client = await bleak_retry_connector.establish_connection(wrapper, seen.device, "thermometer")
    print("read", (await client.read_gatt_char("fff1")).decode())
    await client.disconnect()
    await scanner.async_stop()


if __name__ == "__main__":
    how, sensor = sys.argv[1:]
    if how == "habluetooth":
        asyncio.run(_with_habluetooth(sensor))
    else:
        asyncio.run(_with_bleak(sensor, "fff2" if how == "private" else "fff1"))
