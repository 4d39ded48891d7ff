"""What beb849b offered and needs more than another name. `new` is the present function."""

from __future__ import annotations

import asyncio
from collections.abc import Callable
from typing import Any

Function = Callable[..., None]


class State:
    @property
    def reason(self: Any) -> str:
        return {"NotRunning": "NoOwner"}.get(self.availability, str(self.availability))


class PairingWindow:
    async def hold(self: Any) -> None:
        """A window that was created with a capability also has to run its own agent."""
        agent = getattr(self, "_own_agent", None)
        if agent is None:
            await self.run()
            return
        try:
            await asyncio.gather(agent.run(), self.run())
        finally:
            await asyncio.shield(agent.close())


def client(
    new: Function,
    self: Any,
    connect: object,
    call_deadline: float,
    keep_connectable: bool,
    links: object,
) -> None:
    new(self, connect, call_deadline, links)
    if keep_connectable:
        self.subscribe(self._keep_connectable)


def window(
    new: Function,
    self: Any,
    client: Any,
    adapter: object,
    capability: Any,
    on_prompt: object,
    transport: str,
) -> None:
    from bluezclient._pairing.agent_registration import AgentRegistration

    self._own_agent = AgentRegistration(client, capability)
    new(self, client, adapter, self._own_agent, on_prompt, transport)
