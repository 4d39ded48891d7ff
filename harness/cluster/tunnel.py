"""A tunnel through which the API server on the host reaches a kubelet in a guest.

A guest on QEMU's user network can connect to the host, but not the other way round. For such
networks the API server can use an HTTP CONNECT proxy for all connections into its cluster
(EgressSelectorConfiguration, KEP-1281). This module is that proxy. The agent in the guest
(agent.py) keeps spare connections to it, and each request of the API server uses one of them.

    kubectl logs -> kube-apiserver -> unix socket -> Tunnel <- agent.py -> kubelet :10250
"""

from __future__ import annotations

import asyncio
import contextlib
import hmac
import json
import secrets
import threading
from collections import defaultdict, deque
from collections.abc import Awaitable, Callable, Coroutine
from pathlib import Path
from typing import Any, TypeVar

_T = TypeVar("_T")
_LOOPBACK = "127.0.0.1"
_CHUNK = 65536
_OK = "ok"
_ANSWER_TIMEOUT = 30.0

Streams = tuple[asyncio.StreamReader, asyncio.StreamWriter]


class Tunnel:
    """The HTTP CONNECT proxy from the API server to the guests, in its own thread until `close`.

    The API server connects to the unix socket `socket`. Agents connect to `port` on the loopback
    address and send `token` and the name of their node. A request waits up to `timeout` seconds for
    a spare connection.
    """

    def __init__(self, socket: Path, timeout: float = 10.0) -> None:
        self.socket = socket
        self._timeout = timeout
        self._arrived = asyncio.Condition()
        self.port = 0
        self.token = secrets.token_hex(16)
        self._spares: dict[str, deque[Streams]] = defaultdict(deque)
        self._tasks: set[asyncio.Task[None]] = set()
        self._accepted: set[asyncio.StreamWriter] = set()
        self._loop = asyncio.new_event_loop()
        self._thread = threading.Thread(target=self._loop.run_forever, name="tunnel", daemon=True)
        self._thread.start()
        self._servers = self._run(self._listen())

    def close(self) -> None:
        """Close all connections and end the thread."""
        self._run(self._end())
        self._loop.call_soon_threadsafe(self._loop.stop)
        self._thread.join()
        self._loop.close()

    def _run(self, work: Coroutine[Any, Any, _T]) -> _T:
        return asyncio.run_coroutine_threadsafe(work, self._loop).result()

    async def _listen(self) -> list[asyncio.Server]:
        api = await asyncio.start_unix_server(self._handler(self._serve_api), self.socket)
        agents = await asyncio.start_server(self._handler(self._serve_agent), _LOOPBACK, 0)
        self.port = agents.sockets[0].getsockname()[1]
        return [api, agents]

    async def _end(self) -> None:
        for server in self._servers:
            server.close()
        tasks = list(self._tasks)
        for task in tasks:
            task.cancel()
        await asyncio.gather(*tasks, return_exceptions=True)
        # Close the connections only after the tasks have ended, because a task may still add its
        # connection to the spares.
        for writer in self._accepted:
            await close_connection(writer)

    def _handler(
        self, serve: Callable[[asyncio.StreamReader, asyncio.StreamWriter], Awaitable[None]]
    ) -> Callable[[asyncio.StreamReader, asyncio.StreamWriter], None]:
        """Return a callback that records each connection and its task, for `close` to end."""

        async def handle(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
            try:
                await serve(reader, writer)
            except (OSError, asyncio.IncompleteReadError, ValueError, KeyError):
                await close_connection(writer)

        def accepted(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
            self._accepted = {old for old in self._accepted if not old.is_closing()} | {writer}
            task = asyncio.get_running_loop().create_task(handle(reader, writer))
            self._tasks.add(task)
            task.add_done_callback(self._tasks.discard)

        return accepted

    async def _serve_agent(
        self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter
    ) -> None:
        credentials = json.loads(await reader.readline())
        if not hmac.compare_digest(str(credentials["token"]), self.token):
            await close_connection(writer)
            return
        async with self._arrived:
            self._spares[str(credentials["node"])].append((reader, writer))
            self._arrived.notify_all()

    async def _serve_api(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        request = (await reader.readuntil(b"\r\n\r\n")).decode("latin-1")
        method, target, _ = request.split("\r\n", 1)[0].split(" ")
        if method != "CONNECT":
            await _refuse(writer, "405 Method Not Allowed")
            return
        try:
            streams = await self._connect(target)
        except ConnectionError as error:
            await _refuse(writer, f"502 {error}")
            return
        writer.write(b"HTTP/1.1 200 Connection established\r\n\r\n")
        await splice((reader, writer), streams)

    async def _connect(self, target: str) -> Streams:
        """Let an agent connect to `host:port`, where the host is a node or the address of a pod."""
        host = target.rpartition(":")[0]
        while True:
            streams = await self._take(host)
            answer = await _ask(streams, target)
            if answer == _OK:
                return streams
            await close_connection(streams[1])
            # An empty answer means that the guest of this connection has ended. Try the next one.
            if answer:
                raise ConnectionError(f"{target}: {answer}")

    async def _take(self, host: str) -> Streams:
        """Take a spare connection to the node `host`, or to any node if `host` is a pod."""

        def usable() -> list[deque[Streams]]:
            candidates = [self._spares[host]] if host in self._spares else self._spares.values()
            return [spares for spares in candidates if spares]

        async with self._arrived:
            try:
                await asyncio.wait_for(self._arrived.wait_for(usable), self._timeout)
            except TimeoutError:
                raise ConnectionError(f"no agent can connect to {host}") from None
            return usable()[0].popleft()


async def _ask(streams: Streams, target: str) -> str:
    """Ask the agent to connect to the target; return its answer, or "" if the agent has ended."""
    reader, writer = streams
    try:
        writer.write(f"{target}\n".encode())
        answer = await asyncio.wait_for(reader.readline(), _ANSWER_TIMEOUT)
    except (OSError, TimeoutError):
        return ""
    except asyncio.CancelledError:
        writer.close()
        raise
    return answer.decode(errors="replace").strip()


async def _refuse(writer: asyncio.StreamWriter, status: str) -> None:
    writer.write(f"HTTP/1.1 {status}\r\n\r\n".encode())
    await close_connection(writer)


async def close_connection(writer: asyncio.StreamWriter) -> None:
    """Close a connection and wait until its transport has ended."""
    writer.close()
    with contextlib.suppress(OSError):
        await writer.wait_closed()


async def splice(first: Streams, second: Streams) -> None:
    """Forward bytes in both directions until both sides have closed."""
    try:
        await asyncio.gather(_forward(first[0], second[1]), _forward(second[0], first[1]))
    finally:
        # Close both before waiting, because a cancellation can end the wait before the tasks start.
        first[1].close()
        second[1].close()
        await asyncio.gather(close_connection(first[1]), close_connection(second[1]))


async def _forward(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    with contextlib.suppress(OSError):
        while data := await reader.read(_CHUNK):
            writer.write(data)
            await writer.drain()
        if writer.can_write_eof():
            writer.write_eof()
