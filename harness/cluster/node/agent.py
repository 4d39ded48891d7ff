"""The guest's end of the tunnel through which the API server reaches the kubelet.

Run it as `python -m harness.cluster.node.agent FILE`, where FILE is the `tunnel.json` that
`harness.cluster.controlplane` writes. The agent keeps some spare connections to the host open. The
API server uses each of them for one connection into the guest.
"""

from __future__ import annotations

import asyncio
import json
import sys
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager, suppress
from dataclasses import dataclass
from pathlib import Path

from harness.cluster.tunnel import Streams, close_connection, splice

_SPARES = 4
_PAUSE = 1.0


@dataclass(frozen=True)
class Gateway:
    """The address of the tunnel on the host, and the credentials for it."""

    host: str
    port: int
    token: str
    node: str


async def run(gateway: Gateway) -> None:
    """Keep spare connections to the host's tunnel open and serve them, until cancelled.

    If the host does not answer, try again every second.
    """
    idle = asyncio.Semaphore(_SPARES)
    async with asyncio.TaskGroup() as group:
        while True:
            await idle.acquire()
            group.create_task(_spare(gateway, idle))


async def _spare(gateway: Gateway, idle: asyncio.Semaphore) -> None:
    try:
        host, target = await _wait_for_target(gateway)
    except OSError:
        await asyncio.sleep(_PAUSE)
        return
    finally:
        idle.release()
    with suppress(ConnectionError):
        await _serve(host, target, gateway.node)


async def _wait_for_target(gateway: Gateway) -> tuple[Streams, str]:
    reader, writer = await asyncio.open_connection(gateway.host, gateway.port)
    async with _close_on_error(writer):
        credentials = {"token": gateway.token, "node": gateway.node}
        writer.write(json.dumps(credentials).encode() + b"\n")
        line = await reader.readline()
        if not line:
            raise ConnectionError("the host closed the connection")
        return (reader, writer), line.decode().strip()


async def _serve(host: Streams, target: str, node: str) -> None:
    name, _, port = target.rpartition(":")
    async with _close_on_error(host[1]):
        try:
            address = "127.0.0.1" if name == node else name
            server = await asyncio.open_connection(address, int(port))
        except (OSError, ValueError) as error:
            host[1].write(f"{error}\n".encode())
            raise ConnectionError(str(error)) from error
    host[1].write(b"ok\n")
    await splice(host, server)


@asynccontextmanager
async def _close_on_error(writer: asyncio.StreamWriter) -> AsyncIterator[None]:
    """Close the connection if the block fails or is cancelled."""
    try:
        yield
    except BaseException:
        await close_connection(writer)
        raise


if __name__ == "__main__":
    asyncio.run(run(Gateway(**json.loads(Path(sys.argv[1]).read_text()))))
