"""Run the relay without an operator."""

from __future__ import annotations

from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from pathlib import Path

from uinputrelay._client import Client

from harness.scenario.system import RELAY_SOCKET, relay_command
from harness.vm.daemon import Daemon


@asynccontextmanager
async def running_relay(logs: Path) -> AsyncIterator[Client]:
    """Start a relay process with the arguments that its pod uses, and return a client of it."""
    process = Daemon("relay", relay_command(), logs)
    RELAY_SOCKET.parent.mkdir(mode=0o755, parents=True, exist_ok=True)
    process.launch()
    process.wait_until(RELAY_SOCKET.is_socket, "socket of the relay", 120)
    async with Client(str(RELAY_SOCKET)) as client:
        yield client
    process.stop()
