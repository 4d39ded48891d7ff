"""Keeps a pairing agent registered, on the bus connection that is also used for pairing.

The kernel copies the agent's capability into each connection when the connection opens. If that is
NoInputNoOutput, which is also the default without an agent, the kernel accepts an incoming Just
Works pairing without asking the agent (net/bluetooth/hci_event.c, hci_user_confirm_request_evt). A
program that must reject unwanted devices therefore registers its agent before any device connects,
with another capability.

bluetoothd makes every adapter pairable when an agent becomes the default agent, and also each
adapter that appears later (BlueZ src/adapter.c, adapter_set_io_capability and adapter_register).
The registration undoes that once for each adapter, unless the adapter was pairable before.
"""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager, suppress

from bluezclient._connection.bus import Connection, cancel, open_connection
from bluezclient._connection.reconnect import ReconnectingClient
from bluezclient._errors import BluezError, BusLost, DeadlineExceeded
from bluezclient._model import State
from bluezclient._pairing.agent import AGENT_PATH, Agent, Capability
from bluezclient._pairing.resumable import Resumable
from bluezclient._properties import ADAPTER, AGENT_MANAGER

# How long to wait until bluetoothd has made an adapter pairable. With AlwaysPairable in its
# main.conf, it does not.
_PAIRABLE_WITHIN = 2.0  # seconds


class AgentRegistration(Resumable[str]):
    """Keeps a pairing agent registered with bluetoothd; created by `Client.pairing_agent`.

    Its `Resumable` target is the bus name of bluetoothd, so it registers again after a restart.
    """

    def __init__(self, bluez: ReconnectingClient, capability: Capability) -> None:
        super().__init__(bluez, "the pairing agent")
        self.agent = Agent(lambda: bluez.owner, lambda path: bluez.state.devices.get(path))
        self._capability = capability
        self._connection: Connection | None = None
        # The paths of the adapters whose property Pairable needs no correction.
        self._settled: set[str] = set()

    @property
    def connection(self) -> Connection:
        """The agent's bus connection; raises `BusLost` if there is none."""
        if self._connection is None or not self._connection.alive:
            raise BusLost("the pairing agent has no bus connection")
        return self._connection

    def _target(self, _state: State) -> str | None:
        return self._bluez.owner

    def _observe(self, state: State) -> None:
        super()._observe(state)
        self._settled.intersection_update(state.adapters)
        if self._established is not None and state.adapters.keys() - self._settled:
            self._ready.clear()
            self._wake.set()

    async def _establish(self, _target: str, *, fresh: bool) -> None:
        if fresh:
            await self._register()
        while unsettled := self._bluez.state.adapters.keys() - self._settled:
            await self._undo_pairable(min(unsettled))

    async def _register(self) -> None:
        if self._connection is None or not self._connection.alive:
            bluez = self._bluez
            self._connection = await open_connection(bluez.connector, bluez.call_deadline)
            self._connection.on_end(self._lost)
            self.agent.serve(self._connection)
        adapters = self._bluez.state.adapters
        pairable = {path for path, adapter in adapters.items() if adapter.pairable}
        try:
            await self._call("RegisterAgent", "os", AGENT_PATH, self._capability)
            self._settled = pairable
        except BluezError as error:
            if error.name != "org.bluez.Error.AlreadyExists":
                raise
        await self._call("RequestDefaultAgent", "o", AGENT_PATH)

    async def _undo_pairable(self, path: str) -> None:
        """Wait until bluetoothd has made an adapter pairable, and clear that property again.

        bluetoothd answers the agent before the kernel has confirmed the change. Until then, it
        ignores a write or refuses it as busy (src/adapter.c, property_set_mode).
        """

        def is_gone_or_pairable(state: State) -> bool:
            return path not in state.adapters or state.adapters[path].pairable

        with suppress(DeadlineExceeded):
            await self._bluez.until(is_gone_or_pairable, _PAIRABLE_WITHIN)
        if path in self._bluez.state.adapters:
            await self.connection.set(path, ADAPTER, "Pairable", "b", False)
            await self._bluez.until(
                lambda state: path not in state.adapters or not state.adapters[path].pairable,
                self._bluez.call_deadline,
            )
        if path in self._bluez.state.adapters:
            self._settled.add(path)

    async def _call(self, member: str, signature: str, *arguments: str) -> None:
        await self.connection.call("/org/bluez", AGENT_MANAGER, member, signature, *arguments)

    def _lost(self) -> None:
        self.agent.reset()
        super()._lost()

    async def close(self) -> None:
        """Unregister the agent and close its connection."""
        self.agent.reset()
        if self._connection is None:
            return
        if self._established is not None:
            with suppress(BluezError):
                await self._call("UnregisterAgent", "o", AGENT_PATH)
        await self._connection.close()


@asynccontextmanager
async def agent_registration(
    bluez: ReconnectingClient, capability: Capability
) -> AsyncIterator[AgentRegistration]:
    """Keep an agent registered while the block runs; see `Client.pairing_agent`."""
    registration = AgentRegistration(bluez, capability)
    running = asyncio.create_task(registration.run(), name="pairing agent")
    try:
        yield registration
    finally:
        await cancel(running)
        await asyncio.shield(registration.close())
