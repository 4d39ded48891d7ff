"""A discovery session on one adapter.

A session belongs to the bus connection that started it and ends with that connection. It also ends,
without an error, when the adapter is turned off. StartDiscovery fails with InProgress if the
session is already running, and StopDiscovery fails with Failed if there is none. A filter is always
set, because without one bluetoothd hides LE devices that are not flagged discoverable (BlueZ
`src/adapter.c`, `is_filter_match`).
"""

from __future__ import annotations

from contextlib import suppress

from dbus_fast import Variant

from bluezclient._connection.bus import Connection
from bluezclient._errors import Busy, CallFailed, DeviceGone
from bluezclient._properties import ADAPTER

# The largest value that bluetoothd accepts, in dB. Without an RSSI in the same filter it hides no
# device (BlueZ `src/adapter.c`, `is_filter_match`).
_ANY_PATH_LOSS = 137


class Discovery:
    """The discovery session of one bus connection on one adapter."""

    def __init__(self, connection: Connection, adapter_path: str, transport: str = "auto") -> None:
        self._connection = connection
        self._path = adapter_path
        self._transport = transport
        self._more_filters: dict[str, Variant] = {}

    def report_each_signal_change(self) -> None:
        """Add a path loss filter, so that bluetoothd reports every change of a device's RSSI.

        Without that filter, BlueZ after 5.87 reports only changes of 8 dB or more (BlueZ commit
        e004414a1).
        """
        self._more_filters = {"Pathloss": Variant("q", _ANY_PATH_LOSS)}

    async def start(self) -> bool:
        """Start the session if it is not running. Raises `AdapterUnpowered`.

        Returns False after InProgress, which bluetoothd also answers if the radio has refused
        (BlueZ `src/adapter.c`, `discovery_complete`).
        """
        await self.set_transport(self._transport)
        with suppress(Busy):
            await self._connection.call(self._path, ADAPTER, "StartDiscovery")
            return True
        return False

    async def set_transport(self, transport: str) -> None:
        """Search on this transport from now on. A running session keeps the devices that it found.

        Raises `AdapterUnpowered`.
        """
        self._transport = transport
        discovery_filter = {
            "Transport": Variant("s", transport),
            "DuplicateData": Variant("b", False),
            **self._more_filters,
        }
        await self._connection.call(
            self._path, ADAPTER, "SetDiscoveryFilter", "a{sv}", discovery_filter
        )

    async def stop(self) -> None:
        """Stop the session if it is running."""
        with suppress(CallFailed, Busy, DeviceGone):
            await self._connection.call(self._path, ADAPTER, "StopDiscovery")

    async def __aenter__(self) -> Discovery:
        await self.start()
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.stop()
