"""Measure how the number of other nodes affects an operator's memory, CPU time and traffic.

    python packages/operator/benchmarks/fleet.py

The operator serves 4 controllers, and runs as a process of its own against a real API server, as in
memory.py. Each other node consists of an Adapter, a Lease, and 4 Peripherals with Secrets. The CPU
time is measured for one connection or disconnection of a controller, which causes a pass and its
writes. A proxy counts the traffic, with TLS and without the headers of TCP. It counts for five
minutes, so that each watch is renewed.
"""

from __future__ import annotations

import asyncio
import sys
import tempfile
from collections.abc import AsyncIterator
from contextlib import AsyncExitStack, asynccontextmanager, nullcontext
from dataclasses import dataclass
from pathlib import Path
from urllib.parse import urlsplit

import memory
from bluetooth_operator import names
from bluezclient.testing import FakeBluez, private_bus
from draplugin.kube import LEASES, NODES, Api
from draplugin.testing import FakeKubelet
from uinputrelay._daemon import Daemon

from harness.cluster.controlplane import ControlPlane, start
from harness.cpu_time import cpu_nanoseconds
from harness.scenario import load
from harness.scenario.system import NAMESPACE, account_token, install

CONTROLLERS = 4
CHANGES = 8
TMPFS = "/dev/shm"  # as the folders for keys and CDI files are on a node
SETTLE = 15.0  # seconds
IDLE = 300.0  # seconds
MONTH = 30 * 86400  # seconds
# The number of other nodes, and whether the operator is the leader.
FLEETS = ((0, False), (0, True), (100, False), (100, True), (625, True), (1250, True))


class Proxy:
    """Counts the bytes between the operator and the API server."""

    def __init__(self, server: str) -> None:
        self.bytes = 0
        self._server = urlsplit(server)

    async def serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        upstream = await asyncio.open_connection(self._server.hostname, self._server.port)
        copies = self._copy(reader, upstream[1]), self._copy(upstream[0], writer)
        await asyncio.gather(*copies, return_exceptions=True)

    async def _copy(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        try:
            while data := await reader.read(1 << 16):
                self.bytes += len(data)
                writer.write(data)
        finally:
            writer.close()


@dataclass(frozen=True)
class Cost:
    """The resources that the operator has used in one measurement."""

    # The current and the largest resident memory, in MiB.
    resident: float
    peak: float
    # The CPU time for one connection or disconnection, in ms.
    cpu: float
    # The idle traffic with the API server, in GB a month. It is not measured for a leader.
    traffic: float


@dataclass(frozen=True)
class Node:
    """The operator's process, and the fakes that it talks to."""

    pid: int
    bluez: FakeBluez
    kubelet: FakeKubelet


@asynccontextmanager
async def node(plane: ControlPlane, api: Api, port: int = 0) -> AsyncIterator[Node]:
    """Run the operator with a fake bluetoothd, relay and kubelet during the `with` block.

    With a `port`, the operator reaches the API server through the proxy at that port.
    """
    async with AsyncExitStack() as stack:
        enter = stack.enter_async_context
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="op-", dir=TMPFS)))
        bus = stack.enter_context(private_bus())
        token = await account_token(api, plane.kubeconfig, memory.NODE)
        memory.write_account(folder / "account", plane.kubeconfig, token)
        bluez = await enter(FakeBluez.on_bus(bus))
        adapter = bluez.add_adapter(memory.RADIO)
        memory.add_controllers(bluez, adapter, folder / "bluetooth", CONTROLLERS)
        relay = Daemon(memory.Relay(), str(folder / "relay.sock"))
        ready = asyncio.Event()
        stack.callback(asyncio.create_task(relay.serve(ready)).cancel)
        await ready.wait()
        kubelet = await enter(FakeKubelet(folder / "kubelet"))
        yield Node(await enter(memory.operator(plane, folder, bus, port)), bluez, kubelet)


def cpu_seconds(pid: int) -> float:
    return cpu_nanoseconds(pid) / 1e9


async def measure(plane: ControlPlane, api: Api, is_leader: bool) -> Cost:
    """Run one operator, and return the memory, the CPU time and the traffic that it uses.

    A leader is measured within a minute, before it regards the other nodes as gone.
    """
    await api.delete(LEASES, names.LEADER_LEASE, NAMESPACE)
    proxy = Proxy(plane.server)
    server = await asyncio.start_server(proxy.serve, urlsplit(plane.server).hostname)
    async with (
        nullcontext() if is_leader else load.another_leader(api),
        node(plane, api, server.sockets[0].getsockname()[1]) as running,
    ):
        pid = running.pid
        bluez = running.bluez
        await asyncio.sleep(SETTLE)
        path = next(path for path in bluez.objects if "dev_" in path)
        before = cpu_seconds(pid)
        for change in (bluez.disconnect_device, bluez.connect_device) * (CHANGES // 2):
            change(path)
            await asyncio.sleep(3)
        cpu = (cpu_seconds(pid) - before) / CHANGES
        before = proxy.bytes
        await asyncio.sleep(0 if is_leader or "--no-traffic" in sys.argv else IDLE)
        status = memory.fields(Path(f"/proc/{pid}/status"))
    server.close()
    resident, peak = (int(status[name].split()[0]) / 1024 for name in ("VmRSS", "VmHWM"))
    return Cost(resident, peak, cpu * 1e3, (proxy.bytes - before) / IDLE * MONTH / 1e9)


async def measure_all(plane: ControlPlane) -> None:
    async with await Api.connect(plane.kubeconfig, manager=names.FIELD_MANAGER) as api:
        await api.create(NODES, {"metadata": {"name": memory.NODE}})
        await load.store_controllers(api, memory.RADIO, CONTROLLERS)
        alone: dict[bool, Cost] = {}
        added = 0
        for others, is_leader in FLEETS:
            await load.add_nodes(api, range(added, others))
            added = others
            cost = await measure(plane, api, is_leader)
            first = alone.setdefault(is_leader, cost)
            traffic = "" if is_leader else f", idle {cost.traffic:.2f} GB a month"
            print(
                f"{'leader' if is_leader else 'other':6} with {others * 4:4} foreign controllers:"
                f" {cost.resident:5.1f} MiB ({cost.resident / first.resident:.2f} x),"
                f" peak {cost.peak:5.1f} MiB,"
                f" {cost.cpu:5.1f} ms a change ({cost.cpu / first.cpu:.2f} x){traffic}",
                flush=True,
            )


def main() -> None:
    with start() as plane:
        install(plane.kubectl)
        asyncio.run(measure_all(plane))


if __name__ == "__main__":
    main()
