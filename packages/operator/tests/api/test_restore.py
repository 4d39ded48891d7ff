"""The program `bluetooth-operator restore` with a real API server and Secrets of the operator."""

from __future__ import annotations

import asyncio
import json
import shutil
import signal
import sys
from asyncio import StreamReader, StreamWriter
from asyncio.subprocess import PIPE, Process
from collections.abc import Mapping
from contextlib import suppress
from pathlib import Path
from urllib.parse import urlsplit

import pytest
from draplugin.kube import SECRETS

from .conftest import PAD, RADIO, System
from .test_operator import pair

pytestmark = [pytest.mark.api, pytest.mark.quick]

TIMEOUT = 30.0  # seconds


def files(root: Path) -> Mapping[str, bytes]:
    """Everything that bluetoothd would read, by path."""
    return {
        str(path.relative_to(root)): path.read_bytes()
        for path in root.glob("*/**/*")
        if path.is_file()
    }


async def start(system: System, kubeconfig: Path | None = None) -> Process:
    """Start the program."""
    config = system.config
    options = (
        *("--node", config.node, "--namespace", config.namespace),
        *(
            "--kubeconfig",
            str(kubeconfig or config.kubeconfig),
            "--bluetooth",
            str(config.bluetooth),
        ),
    )
    # A shell makes its background jobs ignore SIGINT, and their children inherit that.
    program = ("env", "--default-signal=INT", sys.executable, "-m", "bluetooth_operator", "restore")
    return await asyncio.create_subprocess_exec(*program, *options, stderr=PIPE)


async def restore(system: System) -> str:
    """Run the program until it succeeds; returns its log."""
    process = await start(system)
    _, log = await asyncio.wait_for(process.communicate(), TIMEOUT)
    assert process.returncode == 0, log.decode()
    return log.decode()


async def test_the_bonds_are_restored_byte_for_byte_and_a_bad_one_is_named(system: System) -> None:
    system.start()
    await pair(system)
    await system.stop()
    before = files(system.config.bluetooth)
    assert f"{RADIO.colons}/{PAD.colons}/info" in before
    secret = await system.api.get(SECRETS, f"bluetooth-bond-{PAD.dashes}", system.config.namespace)
    bad = {
        "metadata": {
            "name": "bluetooth-bond-a0-ab-51-33-b7-99",
            "namespace": system.config.namespace,
            "labels": secret["metadata"]["labels"],
        },
        "type": secret["type"],
        "data": {"info": "W0dlbmVyYWxd"},
    }
    await system.api.create(SECRETS, bad)

    shutil.rmtree(system.config.bluetooth)
    log = await restore(system)
    assert files(system.config.bluetooth) == before
    assert "the bond of A0:AB:51:33:B7:99 is not restored" in log
    assert "1 bonds restored, 0 kept as they are on disk, 1 refused" in log


async def test_a_cluster_without_bonds_has_nothing_to_restore(system: System) -> None:
    await restore(system)
    assert files(system.config.bluetooth) == {}


class Proxy:
    """An address that leads to the API server from some time on."""

    def __init__(self, server: str) -> None:
        self._server = urlsplit(server)
        self.port = 0

    async def open(self) -> asyncio.Server:
        """Accept connections."""
        opened = await asyncio.start_server(self._serve, "127.0.0.1", self.port)
        self.port = opened.sockets[0].getsockname()[1]
        return opened

    async def _serve(self, reader: StreamReader, writer: StreamWriter) -> None:
        server = await asyncio.open_connection(self._server.hostname, self._server.port)
        await asyncio.gather(self._copy(reader, server[1]), self._copy(server[0], writer))

    async def _copy(self, reader: StreamReader, writer: StreamWriter) -> None:
        with suppress(ConnectionError):
            while data := await reader.read(65536):
                writer.write(data)
                await writer.drain()
        writer.close()


async def test_it_waits_for_the_api_server(system: System, tmp_path: Path) -> None:
    assert system.config.kubeconfig is not None
    kubeconfig = json.loads(system.config.kubeconfig.read_text())
    cluster = kubeconfig["clusters"][0]["cluster"]
    proxy = Proxy(cluster["server"])
    (await proxy.open()).close()
    cluster["server"] = f"https://127.0.0.1:{proxy.port}"
    (tmp_path / "kubeconfig").write_text(json.dumps(kubeconfig))

    process = await start(system, kubeconfig=tmp_path / "kubeconfig")
    assert process.stderr is not None
    assert b"reading the bonds" in await process.stderr.readline()
    assert b"cannot read the bonds; retrying" in await process.stderr.readline()
    async with await proxy.open():
        assert await asyncio.wait_for(process.wait(), TIMEOUT) == 0


@pytest.mark.parametrize(("number", "status"), [(signal.SIGTERM, 1), (signal.SIGINT, 130)])
async def test_a_signal_ends_it_while_it_waits(
    system: System, tmp_path: Path, number: int, status: int
) -> None:
    assert system.config.kubeconfig is not None
    kubeconfig = json.loads(system.config.kubeconfig.read_text())
    kubeconfig["clusters"][0]["cluster"]["server"] = "https://127.0.0.1:1"
    (tmp_path / "kubeconfig").write_text(json.dumps(kubeconfig))
    process = await start(system, kubeconfig=tmp_path / "kubeconfig")
    assert process.stderr is not None
    await process.stderr.readline()
    process.send_signal(number)
    assert await asyncio.wait_for(process.wait(), TIMEOUT) == status
