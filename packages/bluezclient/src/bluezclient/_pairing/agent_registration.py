"""Keeps a pairing agent registered, on the bus connection that is also used for pairing.

The kernel copies the agent's capability into each connection when the connection opens. If that is
NoInputNoOutput, which is also the default without an agent, the kernel accepts an incoming Just
Works pairing without asking the agent (net/bluetooth/hci_event.c, hci_user_confirm_request_evt). A
program that must reject unwanted devices therefore registers its agent before any device connects,
with another capability.
"""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager, suppress

from bluezclient._connection.bus import Connection, cancel, open_connection
from bluezclient._connection.reconnect import ReconnectingClient
from bluezclient._errors import BluezError, BusLost
from bluezclient._model import State
from bluezclient._pairing.agent import AGENT_PATH, Agent, Capability
from bluezclient._pairing.resumable import Resumable
from bluezclient._properties import AGENT_MANAGER


class AgentRegistration(Resumable[str]):
    """Keeps a pairing agent registered with bluetoothd; created by `Client.pairing_agent`.

    Its `Resumable` target is the bus name of bluetoothd, so it registers again after a restart.
    """

    def __init__(self, bluez: ReconnectingClient, capability: Capability) -> None:
        super().__init__(bluez, "the pairing agent")
        self.agent = Agent(lambda: bluez.owner, lambda path: bluez.state.devices.get(path))
        self._capability = capability
        self._connection: Connection | None = None

    @property
    def connection(self) -> Connection:
        """The agent's bus connection; raises `BusLost` if there is none."""
        if self._connection is None or not self._connection.alive:
            raise BusLost("the pairing agent has no bus connection")
        return self._connection

    def _target(self, _state: State) -> str | None:
        return self._bluez.owner

    async def _establish(self, _target: str, *, fresh: bool) -> None:
        if not fresh:
            return
        if self._connection is None or not self._connection.alive:
            bluez = self._bluez
            self._connection = await open_connection(bluez.connector, bluez.call_deadline)
            self._connection.on_end(self._lost)
            self.agent.serve(self._connection)
        try:
            await self._call("RegisterAgent", "os", AGENT_PATH, self._capability)
        except BluezError as error:
            if error.name != "org.bluez.Error.AlreadyExists":
                raise
        await self._call("RequestDefaultAgent", "o", AGENT_PATH)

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
