"""The tunnel connects the API server with servers in the guest."""

from __future__ import annotations

import asyncio
import json
from collections.abc import AsyncIterator, Iterator
from contextlib import AsyncExitStack, asynccontextmanager
from pathlib import Path

import pytest

from harness.cluster.node.agent import Gateway, run
from harness.cluster.tunnel import Tunnel, close_connection


@pytest.fixture
def tunnel(tmp_path: Path) -> Iterator[Tunnel]:
    started = Tunnel(tmp_path / "egress.sock")
    yield started
    started.close()


@pytest.fixture
def tunnel_that_does_not_wait(tmp_path: Path) -> Iterator[Tunnel]:
    started = Tunnel(tmp_path / "egress.sock", timeout=0.0)
    yield started
    started.close()


@asynccontextmanager
async def agent(tunnel: Tunnel, token: str | None = None) -> AsyncIterator[None]:
    gateway = Gateway("127.0.0.1", tunnel.port, token or tunnel.token, "lab")
    task = asyncio.create_task(run(gateway))
    yield
    task.cancel()
    await asyncio.gather(task, return_exceptions=True)


@asynccontextmanager
async def kubelet() -> AsyncIterator[int]:
    """Run a server that answers each line in upper case; yield its port."""
    served: list[asyncio.Task[None]] = []

    async def answer(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        try:
            while line := await reader.readline():
                writer.write(line.upper())
        finally:
            await close_connection(writer)

    def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        served.append(asyncio.create_task(answer(reader, writer)))

    server = await asyncio.start_server(serve, "127.0.0.1", 0)
    async with server:
        yield server.sockets[0].getsockname()[1]
    # Await the tasks, so that none is left for the garbage collector.
    await asyncio.gather(*served)


@asynccontextmanager
async def connect(
    tunnel: Tunnel, target: str
) -> AsyncIterator[tuple[str, asyncio.StreamReader, asyncio.StreamWriter]]:
    """Send CONNECT and read the status line, as kube-apiserver does."""
    reader, writer = await asyncio.open_unix_connection(tunnel.socket)
    writer.write(f"CONNECT {target} HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n".encode())
    head = await reader.readuntil(b"\r\n\r\n")
    yield head.decode().split("\r\n")[0], reader, writer
    await close_connection(writer)


CONNECTED = "HTTP/1.1 200 Connection established"


async def test_the_api_server_reaches_a_node_by_its_name(tunnel: Tunnel) -> None:
    async with kubelet() as port, agent(tunnel), connect(tunnel, f"lab:{port}") as stream:
        status, reader, writer = stream
        assert status == CONNECTED
        writer.write(b"one\ntwo\n")
        writer.write_eof()
        assert await reader.read() == b"ONE\nTWO\n"


async def test_there_can_be_more_connections_than_spare_ones(tunnel: Tunnel) -> None:
    async with kubelet() as port, agent(tunnel), AsyncExitStack() as stack:
        for _ in range(9):
            status, _, _ = await stack.enter_async_context(connect(tunnel, f"lab:{port}"))
            assert status == CONNECTED


async def test_a_refused_connection_is_reported_to_the_api_server(tunnel: Tunnel) -> None:
    async with agent(tunnel), connect(tunnel, "lab:1") as (status, _, _):
        assert status.startswith("HTTP/1.1 502 lab:1: ")


async def test_a_missing_agent_is_reported_to_the_api_server(
    tunnel_that_does_not_wait: Tunnel,
) -> None:
    async with connect(tunnel_that_does_not_wait, "lab:10250") as (status, _, _):
        assert status == "HTTP/1.1 502 no agent can connect to lab"


async def test_spare_connections_of_a_dead_guest_are_skipped(tunnel: Tunnel) -> None:
    async with kubelet() as port:
        async with agent(tunnel), connect(tunnel, f"lab:{port}") as (status, _, _):
            assert status == CONNECTED
        async with agent(tunnel), connect(tunnel, f"lab:{port}") as (status, _, _):
            assert status == CONNECTED


async def test_a_request_waits_for_an_agent_that_starts_late(tunnel: Tunnel) -> None:
    async def status_line(port: int) -> str:
        async with connect(tunnel, f"lab:{port}") as (status, _, _):
            return status

    async with kubelet() as port:
        request = asyncio.create_task(status_line(port))
        async with agent(tunnel):
            assert await request == CONNECTED


async def test_an_agent_without_the_token_is_disconnected(tunnel: Tunnel) -> None:
    reader, writer = await asyncio.open_connection("127.0.0.1", tunnel.port)
    writer.write(json.dumps({"token": "guess", "node": "lab"}).encode() + b"\n")
    assert await reader.read() == b""
    await close_connection(writer)


async def test_requests_other_than_connect_are_refused(tunnel: Tunnel) -> None:
    reader, writer = await asyncio.open_unix_connection(tunnel.socket)
    writer.write(b"GET / HTTP/1.1\r\n\r\n")
    assert await reader.read() == b"HTTP/1.1 405 Method Not Allowed\r\n\r\n"
    await close_connection(writer)
