"""The forwarding of the guest's connections to the registry on the host."""

import asyncio
import socket
from contextlib import closing

from harness.cluster import ports, registry
from harness.cluster.components import LOOPBACK

HOST = "127.0.0.2"  # stands for the host, which has the same port under another address


async def test_an_idle_connection_is_closed_when_the_forwarding_ends(monkeypatch):
    monkeypatch.setattr(registry, "HOST_FROM_GUEST", HOST)
    (port,) = ports.free(1)
    with socket.create_server((HOST, port)) as host:
        async with registry.forwarded(f"localhost:{port}"):
            answers, requests = await asyncio.open_connection(LOOPBACK, port)
            connection, _ = await asyncio.to_thread(host.accept)
            connection.sendall(b"image\n")
            assert await answers.readline() == b"image\n"
        with connection, closing(requests):
            assert await asyncio.wait_for(answers.read(), 30) == b""
            assert await asyncio.to_thread(connection.recv, 1) == b""
