"""Measure what hostile or broken devices and many requests cost the operator.

    python benchmarks/load.py

The operator runs with a fake bluetoothd and an API server in memory, on a fake clock, so that one
simulated minute takes only its CPU time. Each load is printed with its calls and writes, and with
its CPU time divided by that of a quiet minute in the same run.
"""

from __future__ import annotations

import asyncio
import sys
import tempfile
import time
from collections import Counter
from collections.abc import Awaitable, Callable
from pathlib import Path

import looptime
import pytest
from bluetooth_operator.kinds.resources import PAIRINGREQUESTS
from bluezclient import Address
from bluezclient.testing import Peer

sys.path.insert(0, str(Path(__file__).parents[1]))

from tests.simulation import PAD, RADIO, Node, Server, connect_models

HCI0 = "/org/bluez/hci0"
Load = Callable[[Node], Awaitable[None]]


def request(node: Node, name: str, namespace: str = "games") -> None:
    spec = {"adapter": RADIO.dashes, "device": "", "windowSeconds": 180}
    metadata = {"name": name, "namespace": namespace}
    node.server.create(PAIRINGREQUESTS, {"metadata": metadata, "spec": spec})


async def quiet(_: Node) -> None:
    """Wait for a minute without any load, as the baseline."""
    await asyncio.sleep(60)


async def twenty_requests(node: Node) -> None:
    """Keep 20 PairingRequests from 5 namespaces open for a minute."""
    for number in range(20):
        request(node, f"request-{number}", f"family-{number % 5}")
    await asyncio.sleep(60)


async def advertisers(node: Node) -> None:
    """Keep a PairingRequest open for a minute while 3,000 devices appear, 50 each second."""
    node.bluetoothd.peers += [
        Peer(Address(f"02{number:010x}"), seen_after=1 + number / 50, rssi=-90)
        for number in range(3000)
    ]
    request(node, "pad")
    await asyncio.sleep(60)


async def reconnecting_pad(node: Node) -> None:
    """Connect and disconnect a paired gamepad five times a second, for a minute."""
    path = node.bluetoothd.add_device(HCI0, PAD)
    node.bluetoothd.write_bond(path, 1)
    node.store_bond()
    for _ in range(300):
        node.bluetoothd.connect_device(path)
        await asyncio.sleep(0.1)
        node.bluetoothd.disconnect_device(path)
        await asyncio.sleep(0.1)


async def measure(load: Load) -> tuple[float, Counter[str], int]:
    """Run one load, and return the CPU seconds, the calls to bluetoothd and the API writes."""
    with tempfile.TemporaryDirectory() as folder:
        node = await Node.create("node-1", Server(), Path(folder))
        node.bluetoothd.plug_in(RADIO)
        began = time.process_time()
        await node.run(load(node), kill_at=None)
        used = time.process_time() - began
        calls = Counter(call.member for call in node.bluetoothd.calls)
        await node.stop_bluetoothd()
        return used, calls, len(node.server.history)


def main() -> None:
    """Run every load and print a table."""
    print(f"{'':18} {'CPU ms':>7} {'ratio':>6} {'agents':>7} {'windows':>8} {'API writes':>11}")
    connect_models(pytest.MonkeyPatch())
    first = 0.0
    for load in (quiet, twenty_requests, advertisers, reconnecting_pad):
        with asyncio.Runner(loop_factory=looptime.new_event_loop) as runner:
            used, calls, writes = runner.run(measure(load))
        first = first or used
        agents = calls["RegisterAgent"]
        windows = calls["StartDiscovery"]
        name = load.__name__.replace("_", " ")
        row = f"{used * 1e3:7.0f} {used / first:6.1f} {agents:7} {windows:8} {writes:11}"
        print(f"{name:18} {row}")


if __name__ == "__main__":
    main()
