"""Measure the CPU time of a pass in which nothing has changed, with four paired controllers.

    python benchmarks/passes.py

The operator runs on the simulated node of load.py.
"""

from __future__ import annotations

import asyncio
import statistics
import tempfile
import time
from pathlib import Path

import looptime
import pytest
from bluetooth_operator.loop import Loop
from bluezclient import Address
from load import HCI0, RADIO, Node, Server, connect_models


async def measure(durations: list[float]) -> None:
    """Run the operator with four connected controllers through an idle, simulated hour.

    `durations` is cleared before that hour, so that it contains only the idle passes.
    """

    async def user() -> None:
        for number in range(4):
            path = node.bluetoothd.add_device(HCI0, address := Address(f"a0ab5133b7{number:02}"))
            node.bluetoothd.write_bond(path, 1)
            node.store_bond(address)
            node.bluetoothd.connect_device(path)
            node.relay.learn(address)
        await asyncio.sleep(120)
        durations.clear()
        await asyncio.sleep(3600)

    with tempfile.TemporaryDirectory() as folder:
        node = await Node.create("node-1", Server(), Path(folder))
        node.bluetoothd.plug_in(RADIO)
        await node.run(user(), kill_at=None)
        assert len(node.relay.desired.peripherals) == 4
        await node.stop_bluetoothd()


def main() -> None:
    """Run the benchmark, and print the median CPU time of a pass."""
    patch = pytest.MonkeyPatch()
    real = Loop._pass
    durations = list[float]()

    def timed(loop: Loop) -> float:
        began = time.process_time()
        wait = real(loop)
        durations.append(time.process_time() - began)
        return wait

    connect_models(patch)
    patch.setattr(Loop, "_pass", timed)
    with asyncio.Runner(loop_factory=looptime.new_event_loop) as runner:
        runner.run(measure(durations))
    print(f"a pass with four controllers: {statistics.median(durations) * 1e3:.1f} ms of CPU time")


if __name__ == "__main__":
    main()
