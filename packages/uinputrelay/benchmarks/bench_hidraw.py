"""Compare how long a press takes through the filtered hidraw device and through the mirror.

Run it like bench_relay.py. An emulated DualSense with the kernel's driver changes one button. The
time runs until a reader has that change. The two devices are measured in turn, and only the
measured one delivers anything, so that neither waits for the other.
"""

from __future__ import annotations

import os
import select
import subprocess
import sys
import time
from contextlib import ExitStack
from dataclasses import replace
from statistics import median

import bench_relay as bench
from uinputrelay import DesiredNode, DesiredPeripheral, DesiredState, Engine

from harness.bluetooth.cable import UhidGamepad, on_radio
from harness.bluetooth.controllers.models import MODELS

ADDRESS = "AA:BB:CC:DD:EE:FF"
ROUNDS = 5
PRESSES = 300
INTERVAL = 0.004  # seconds between two reports, as a real DualSense has on USB
AIM = 1.5


def main() -> int:
    """Measure and print the results."""
    subprocess.run(["modprobe", "hid-playstation"], check=True)
    delays: dict[str, list[float]] = {"event": [], "hidraw": []}
    for _ in range(ROUNDS):
        for kind, results in delays.items():
            results.append(_measure(kind))
    event, hidraw = map(median, delays.values())
    print(f"from a report of the gamepad to its reader, median of {ROUNDS} times {PRESSES}:")
    print(f"  event mirror {event * 1e6:.0f} us, hidraw device {hidraw * 1e6:.0f} us")
    print(f"  ratio {hidraw / event:.2f} (aim {AIM})")
    return 0


def _measure(kind: str) -> float:
    with ExitStack() as stack:
        child = stack.enter_context(bench._process((sys.executable, __file__, kind)))
        bench._first_line(child)  # the relay has to run before a DualSense connects
        pad = stack.enter_context(on_radio(MODELS["dualsense"], ADDRESS))
        reader = os.open(bench._first_line(child).strip(), os.O_RDONLY | os.O_NONBLOCK)
        stack.callback(os.close, reader)
        subprocess.run(["udevadm", "settle"], check=True)
        return median(_delay(pad, reader, is_down=count % 2 == 0) for count in range(PRESSES))


def _delay(pad: UhidGamepad, reader: int, *, is_down: bool) -> float:
    layout = pad.model.reports[0]
    report = layout.having(*pad.model.button[1:]) if is_down else layout.at_rest()
    time.sleep(INTERVAL)
    while select.select([reader], [], [], 0)[0]:
        os.read(reader, 4096)
    start = time.perf_counter()
    pad.send(report)
    if not select.select([reader], [], [], 5)[0]:
        raise TimeoutError("the reader has received nothing")
    os.read(reader, 4096)
    return time.perf_counter() - start


def relay(kind: str) -> None:
    """Serve the gamepad, and print the path of the device of this kind."""
    engine = Engine(phys_prefix="bench")
    peripheral = DesiredPeripheral(ADDRESS, exclusive=True, hidraw=kind == "hidraw")
    engine.apply(DesiredState((peripheral,)))
    print("started", flush=True)
    while len(engine.observe().peripherals[0].nodes) < 3:
        engine.step(0.1)
    (state,) = engine.observe().peripherals
    (gamepad,) = (node for node in state.nodes if node.snapshot.has_gamepad_controls)
    if kind == "event":
        nodes = (DesiredNode(gamepad.snapshot, None),)
        engine.apply(DesiredState((replace(peripheral, nodes=nodes),)))
    print(state.hidraw.path if state.hidraw else gamepad.path, flush=True)
    engine.run()


if __name__ == "__main__":
    if len(sys.argv) > 1:
        relay(sys.argv[1])
    else:
        sys.exit(main())
