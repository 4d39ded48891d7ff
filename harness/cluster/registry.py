"""Run Debian's docker-registry on the host, and let the guest reach it under the same name."""

from __future__ import annotations

import asyncio
import json
import subprocess
from collections.abc import AsyncIterator, Iterator
from contextlib import asynccontextmanager, closing, contextmanager
from pathlib import Path
from tempfile import TemporaryDirectory

from harness.cluster import ports
from harness.cluster.components import HOST_FROM_GUEST, LOOPBACK
from harness.cluster.tunnel import splice
from tools import cache

# This environment variable tells the guest the address of the registry.
VARIABLE = "LAB_REGISTRY"


@contextmanager
def running(storage: Path | None = None) -> Iterator[str]:
    """Run a container registry on localhost, where clients need no TLS, and yield its address.

    The registry keeps its images in the folder `storage`. Without that folder, it starts empty.
    """
    (port,) = ports.free(1)
    with TemporaryDirectory() as folder:
        settings = {
            "version": "0.1",
            "log": {"accesslog": {"disabled": True}},
            "storage": {"filesystem": {"rootdirectory": str(storage or folder)}},
            "http": {"addr": f"{LOOPBACK}:{port}"},
        }
        file = Path(folder, "config.yml")
        log = Path(folder, "log")
        file.write_text(json.dumps(settings))
        # ./dev unpacks the program to this path, unless it is installed.
        extracted = cache.home() / "bin/docker-registry"
        command = [extracted if extracted.exists() else extracted.name, "serve", file]
        with (
            subprocess.Popen(command, stderr=subprocess.PIPE, text=True) as server,
            log.open("w") as out,
        ):
            assert server.stderr
            assert any("listening on" in line for line in server.stderr), "the registry has ended"
            # Keep reading the registry's log, because the registry would block on a full pipe.
            with subprocess.Popen(["cat"], stdin=server.stderr, stdout=out):
                try:
                    yield f"localhost:{port}"
                finally:
                    server.terminate()


@asynccontextmanager
async def forwarded(address: str) -> AsyncIterator[None]:
    """Forward connections to the port of `address` from the guest's loopback to the host.

    Connections that are still open at the end are closed. containerd keeps idle ones for a while.
    """
    port = int(address.partition(":")[2])
    tasks: list[asyncio.Task[None]] = []

    async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with closing(writer):
            await splice((reader, writer), await asyncio.open_connection(HOST_FROM_GUEST, port))

    def accepted(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        tasks.append(asyncio.create_task(serve(reader, writer)))

    server = await asyncio.start_server(accepted, LOOPBACK, port)
    try:
        yield
    finally:
        server.close()
        for task in tasks:
            task.cancel()
        await asyncio.gather(*tasks, return_exceptions=True)
