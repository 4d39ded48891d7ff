"""One node: everything that outlives the operator, and the operator itself."""

from __future__ import annotations

import asyncio
import base64
import errno
import os
import random
import shutil
import time
from collections.abc import Awaitable
from contextlib import suppress
from contextvars import Context
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
from bluetooth_operator import components, names, run
from bluetooth_operator.bonds import restore_at_start
from bluetooth_operator.config import Config
from bluetooth_operator.observe.clock import Clock
from bluezclient import Address, Client
from bluezclient._connection import reconnect
from bluezclient.kernel import KernelRadio
from bluezclient.testing import LoopbackBroker
from draplugin.driver._claimservice import ClaimService
from draplugin.driver.slices import _cleanup
from draplugin.kube import SECRETS, Api
from draplugin.kube import _reflector as reflector

from .bluetoothd import Bluetoothd
from .network import Network
from .pods import PROCESS, Kubelet, Relay, call_disk
from .server import Server, now

RADIO, PAD = Address("04:4A:69:66:92:27"), Address("A0:AB:51:33:B7:12")
NAMESPACE = "bluetooth-system"


class Process:
    """One process of the operator."""

    def __init__(self, node: Node) -> None:
        self.node, self.connections = node, []
        self.end: asyncio.Future[None] = asyncio.get_running_loop().create_future()
        self.claims: ClaimService | None = None
        self._buses: list[Any] = []
        self.context = Context()
        self.context.run(PROCESS.set, self)
        self._task = asyncio.create_task(self._run(), context=self.context.copy())

    async def _run(self) -> None:
        folder = self.node.folder
        paths = {name: folder / name for name in ("cdi", "refused", "health")}
        config = Config(node=self.node.name, bluetooth=self.node.bluetoothd.root, **paths)
        await restore_at_start.restore_in_pod(config)
        await run.run(config)

    async def connect_bus(self) -> Any:
        if self.end.done():
            await asyncio.Event().wait()
        self._buses.append(await self.node.broker.connect())
        return self._buses[-1]

    async def kill(self) -> None:
        """End the process as SIGKILL does: nothing is sent any more. Raises what it has died of."""
        if not self.end.done():
            self.end.set_result(None)
        for connection in self.connections:
            connection.kill()
        for bus in self._buses:
            bus.disconnect()
        self._task.cancel()
        with suppress(asyncio.CancelledError):
            await self._task


class _Plugin:
    """The kubelet plugin without its sockets."""

    registration = SimpleNamespace(state="registered")

    def __init__(self, environment, driver, handler, store, recorder) -> None:
        reports = {"on_refused": lambda *_: None, "on_prepared": lambda *_: None}
        self._claims = ClaimService(
            driver, handler, environment.api, store, recorder=recorder, **reports
        )
        self.update_claim = self._claims.update

    async def __aenter__(self) -> None:
        PROCESS.get().claims = self._claims

    async def __aexit__(self, *_: object) -> None:
        """Do nothing: a killed process does not finish its calls."""


def connect_models(patch: pytest.MonkeyPatch) -> None:
    """Let each operator reach the models of its node instead of sockets, clocks and threads."""
    real_time, open_client, write_text = time.time, Client.open, Path.write_text

    async def connect_api(*_: object, manager: str) -> Api:
        process = PROCESS.get()
        process.connections.append(process.node.network.connect())
        return Api(process.connections[-1], manager=manager)

    def time_of_day() -> float:
        process = PROCESS.get(None)
        return now() + process.node.clock_error if process else real_time()

    def write(path: Path, *args: Any, **keywords: Any) -> int:
        process = PROCESS.get(None)
        if process and process.node.bluetoothd.is_disk_full:
            raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC), str(path))
        return write_text(path, *args, **keywords)

    def flush(descriptor: int) -> None:
        process = PROCESS.get(None)
        if process and process.node.bluetoothd.is_disk_full:
            path = Path(f"/proc/self/fd/{descriptor}").readlink()
            if path.is_relative_to(process.node.bluetoothd.root):
                raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC), str(path))

    def statvfs(_: Path) -> SimpleNamespace:
        free = 0 if PROCESS.get().node.bluetoothd.is_disk_full else 4096
        return SimpleNamespace(f_flag=0, f_blocks=4096, f_bfree=free)

    def open_bus(_: object, **keywords: Any) -> Any:
        return open_client(connect=PROCESS.get().connect_bus, **keywords)

    # Reflectors and the cleanup of slices wait for random times, and a walk has to be repeatable.
    patch.setattr(reflector, "random", SimpleNamespace(Random=lambda: random.Random(now())))
    patch.setattr(_cleanup, "random", SimpleNamespace(uniform=_uniform_for_node))
    patch.setattr(Api, "connect", connect_api)
    patch.setattr(run, "Client", SimpleNamespace(open=open_bus))
    patch.setattr(components, "Plugin", _Plugin)
    patch.setattr(
        components, "RelayConnection", lambda _, woken: PROCESS.get().node.relay.connect(woken)
    )
    patch.setattr(components, "with_blocks", lambda state: state)
    patch.setattr(restore_at_start, "kernel_radios", _listed_radios)
    patch.setattr(asyncio, "to_thread", call_disk)
    patch.setattr(time, "time", time_of_day)
    # The model of the bus delivers a signal in the context of the test that has caused it.
    patch.setattr(reconnect, "time", SimpleNamespace(time=now, monotonic=time.monotonic))
    patch.setattr(components, "Clock", lambda *_: Clock(time_of_day, now))
    patch.setattr(Path, "write_text", write)
    patch.setattr(os, "statvfs", statvfs)
    patch.setattr(os, "fsync", flush)


def _uniform_for_node(lowest: float, highest: float) -> float:
    """Return a number that differs between nodes, even if they start at the same time."""
    return random.Random(f"{PROCESS.get().node.name} {now()}").uniform(lowest, highest)


def _listed_radios(*, strict: bool) -> dict[int, KernelRadio]:
    radios = PROCESS.get().node.bluetoothd.radios
    return {index: KernelRadio(index=index, address=radio) for radio, index in radios.items()}


class Node:
    """`clock_error` is added to the node's time of day. Its bluetoothd runs from the start."""

    def __init__(
        self, name: str, server: Server, folder: Path, broker: LoopbackBroker, bus
    ) -> None:
        self.name, self.server, self.folder, self.broker = name, server, folder, broker
        (folder / "bonds").mkdir(parents=True)
        (folder / "bonds/restored").touch()
        self.bluetoothd = Bluetoothd(bus, broker, folder / "bonds")
        self.network, self.relay = Network(server), Relay()
        self.kubelet = Kubelet(lambda: self._process)
        self.clock_error = 0.0
        self._process: Process | None = None
        self._container = asyncio.create_task(self.bluetoothd.supervise())

    @classmethod
    async def create(cls, name: str, server: Server, folder: Path) -> Node:
        broker = LoopbackBroker()
        return cls(name, server, folder / name, broker, await broker.connect())

    def store_bond(self, pad: Address = PAD, /, **more: bytes) -> None:
        """Store the pad's bond in a Secret, as after an earlier pairing."""
        folder = self.bluetoothd.root / RADIO.colons
        files = {"info": folder / pad.colons / "info", "cache": folder / "cache" / pad.colons}
        content = {**{name: file.read_bytes() for name, file in files.items()}, **more}
        data = {name: base64.b64encode(value) for name, value in content.items()}
        labels = {names.ADAPTER_LABEL: RADIO.dashes, names.NAMESPACE_LABEL: "games"}
        secret = {
            "metadata": {"name": f"bluetooth-bond-{pad.dashes}", "labels": labels},
            "type": names.SECRET_TYPE,
            "data": {name: value.decode() for name, value in data.items()},
        }
        self.server.create(SECRETS, secret)

    def start(self) -> None:
        """Start the operator, and bluetoothd's container if the pod is new."""
        self._process = self._process or Process(self)
        if self._container.done():
            self._container = asyncio.create_task(self.bluetoothd.supervise())

    async def kill(self) -> None:
        """Kill the operator."""
        process, self._process = self._process, None
        if process is not None:
            await process.kill()

    async def stop_bluetoothd(self) -> None:
        """End bluetoothd's container."""
        while not self._container.done():  # `start` can be called meanwhile
            self._container.cancel()
            await asyncio.wait([self._container])
        self.bluetoothd.end()

    async def delete_pod(self) -> None:
        """End the operator and bluetoothd, and lose their keys."""
        while self._process or not self._container.done():  # `start` can be called meanwhile
            await self.kill()
            await self.stop_bluetoothd()
        self.bluetoothd.end()
        shutil.rmtree(self.bluetoothd.root)
        self.bluetoothd.root.mkdir()
        self.bluetoothd.is_disk_full = False

    async def run(self, user: Awaitable[None], kill_at: float | None) -> None:
        """Run the operator and the user; kill the operator once, and start it again."""
        self.start()
        acting = asyncio.ensure_future(user)
        if kill_at is not None:
            await asyncio.sleep(kill_at)
            await self.kill()
            await asyncio.sleep(1)
            self.start()
        await acting
        await self.kill()
