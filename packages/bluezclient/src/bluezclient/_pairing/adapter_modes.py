"""Switches discovery and `Pairable` of one adapter, and restores them when they end by themselves.

A discovery session ends when bluetoothd restarts or the adapter is turned off. Other clients and a
timeout can clear `Pairable`. `AdapterModes` therefore remembers the desired state of both.
"""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Callable
from contextlib import asynccontextmanager, suppress

from bluezclient._address import Address
from bluezclient._connection.reconnect import ReconnectingClient
from bluezclient._errors import (
    BluezError,
    BusLost,
    Busy,
)
from bluezclient._model import Adapter
from bluezclient._pairing.agent_registration import AgentRegistration
from bluezclient._pairing.discovery import Discovery
from bluezclient._pairing.silence import until_silent
from bluezclient._properties import ADAPTER


class AdapterModes:
    """Controls discovery and the property `Pairable` on the adapter of one pairing window.

    `should_discover` and `should_be_pairable` are the desired state. `activity` is set whenever
    discovery has started or has found a device.
    """

    def __init__(
        self, bluez: ReconnectingClient, adapter: Address, registration: AgentRegistration
    ) -> None:
        self._bluez = bluez
        self._address = adapter
        self._registration = registration
        self._lock = asyncio.Lock()
        self.discovery: Discovery | None = None
        self.should_discover = True
        self.should_be_pairable = False
        self.activity = asyncio.Event()

    @property
    def adapter(self) -> Adapter:
        """The present properties of the adapter. Raises `AdapterMissing`."""
        return self._bluez.state.require_adapter(self._address)

    async def restore(self, *, is_new_session: bool) -> None:
        """Bring the adapter into the desired state. Raises `Busy` if it refuses to discover."""
        # An LE pairing stores no keys unless `Pairable` is true.
        if self.should_be_pairable and not self.adapter.pairable:
            await self._set_pairable(True)
        if self.should_discover and (is_new_session or not self.adapter.discovering):
            is_accepted = await self.set_discovering(None)
            if not (is_accepted or self.adapter.discovering):
                raise Busy("the radio refuses to search; if this lasts, unplug it or reboot")

    async def set_discovering(self, on: bool | None) -> bool:
        """Start or stop discovery, and return False if a start was answered with InProgress.

        None repeats the last request, after the session has ended.
        """
        if self.discovery is None:
            raise BusLost("the pairing window has no bus connection")
        async with self._lock:
            if on is not None:
                self.should_discover = on
            if self.should_discover:
                self.activity.set()
                return await self.discovery.start()
            await self.discovery.stop()
            return True

    async def set_transport(self, transport: str) -> None:
        """Let discovery search on this transport, now or when it starts. Errors are ignored."""
        async with self._lock:
            if self.discovery is not None:
                with suppress(BluezError):
                    await self.discovery.set_transport(transport)

    async def restart_silent_discovery(self, is_open: Callable[[], bool]) -> None:
        """Restart discovery whenever it has found nothing for a while, until this is cancelled."""
        while True:
            await until_silent(self.activity)
            async with self._lock:
                if self.discovery is not None and self.should_discover and is_open():
                    # After a failed start `Discovering` is false, so the window calls `restore`.
                    with suppress(BluezError):
                        await self.discovery.stop()
                        await self.discovery.start()

    async def close(self) -> None:
        """Stop discovery, and ignore errors."""
        if self.discovery is not None and self.should_discover:
            with suppress(BluezError):
                await self.discovery.stop()

    @asynccontextmanager
    async def pairable(self, *, was_pairable: bool) -> AsyncIterator[None]:
        """Keep the adapter pairable while the block runs, and then restore `was_pairable`."""
        self.should_be_pairable = True
        try:
            if not was_pairable:
                await self._set_pairable(True)
            yield
        finally:
            self.should_be_pairable = False
            if not was_pairable:
                await asyncio.shield(self._clear_pairable())

    async def _set_pairable(self, pairable: bool) -> None:
        path = self.adapter.path
        await self._registration.connection.set(path, ADAPTER, "Pairable", "b", pairable)

    async def _clear_pairable(self) -> None:
        with suppress(BluezError):
            await self._set_pairable(False)
