"""The base class of the emulated controllers' processes, built on bumble."""

from __future__ import annotations

import asyncio
import contextlib
import json
import sys
from collections.abc import Awaitable
from typing import Any

from bumble.transport import open_transport

TRANSPORT = "unix:/tmp/bt-server-bredrle"

# HCI error codes that the host's radio reports (Core Specification Vol 1 Part F).
POWER_OFF = 0x15
LINK_TIMEOUT = 0x08
USER_ENDED = 0x13


class RefusedError(Exception):
    """The controller cannot execute a command now, or the arguments are invalid."""


async def uninterrupted(commands: Awaitable[object]) -> None:
    """Await `commands`, and delay any cancellation until these HCI commands have finished.

    bumble 0.0.236 mistakes the answer to a cancelled command for the answer to the next command
    (`Host.on_command_processed`).
    """
    task = asyncio.ensure_future(commands)
    try:
        await asyncio.shield(task)
    finally:
        while not task.done():
            # Ignore further cancellations. The first cancellation is still raised.
            with contextlib.suppress(asyncio.CancelledError):
                await asyncio.wait([task])


class Channel:
    """The connection over which an emulated controller sends replies and events to the test."""

    def __init__(self, writer: asyncio.StreamWriter) -> None:
        self._writer = writer

    def send(self, **message: Any) -> None:
        """Send a reply to a command, or an event."""
        self._writer.write(json.dumps(message).encode() + b"\n")


class Peer:
    """An emulated controller. Its public coroutines are the commands that a test can send."""

    def __init__(self, settings: dict[str, Any], channel: Channel) -> None:
        self.settings = settings
        self.emit = channel.send
        self.device: Any = None
        self.link: Any = None

    async def start(self) -> dict[str, Any]:
        """Connect to btvirt and power on; return the address."""
        transport = await open_transport(TRANSPORT)
        self.device = self.make(transport.source, transport.sink)
        self.device.on("connection", self._connected)
        await self.device.power_on()
        return {"address": self.address()}

    def make(self, source: Any, sink: Any) -> Any:
        """Create and return the bumble device on this HCI transport."""
        raise NotImplementedError

    def address(self) -> str:
        """Return the address under which the host sees this controller."""
        raise NotImplementedError

    async def configure(self, settings: dict[str, Any]) -> None:
        """Change settings."""
        self.settings |= settings

    async def sleep(self) -> None:
        """Disconnect with the reason "power off"."""
        await self._leave(POWER_OFF)

    async def vanish(self) -> None:
        """Disconnect with the reason "link timeout".

        btvirt does not emulate the supervision timer, but it passes the reason on to the host's
        radio, which reports it to the kernel.
        """
        await self._leave(LINK_TIMEOUT)

    async def hide(self) -> None:
        """Stop advertising and accept no connection."""
        raise NotImplementedError

    async def _leave(self, reason: int) -> None:
        await self.hide()
        if self.link:
            await self.link.disconnect(reason)

    def _connected(self, link: Any) -> None:
        self.link = link
        link.on("disconnection", self._disconnected)
        self.emit(event="link", connected=True)
        self.on_connected()

    def _disconnected(self, reason: int) -> None:
        self.link = None
        self.emit(event="usable", usable=False)
        self.emit(event="link", connected=False, reason=int(reason))
        self.on_disconnected(reason in (USER_ENDED, POWER_OFF))

    def on_connected(self) -> None:
        """React to a new connection. Subclasses override this method."""

    def on_disconnected(self, by_host: bool) -> None:
        """React to the end of the connection. Subclasses override this method."""


def log(text: str) -> None:
    """Write to the controller's log."""
    print(text, file=sys.stderr, flush=True)
