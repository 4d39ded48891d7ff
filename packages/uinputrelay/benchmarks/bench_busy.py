"""Measure how late a gamepad's reports are while the relay handles another gamepad's connection.

Run it like bench_relay.py. An emulated DualSense sends 1,000 reports a second, as SDL expects of
one on Bluetooth. Both its filtered hidraw device and its mirror are read. The compiled forwarding
serves the mirror without Python's global lock, so the mirror shows what the machine itself costs.

To create a hidraw device, the relay briefly creates 32 other devices, which keeps a slow processor
busy. Under User-Mode Linux with one processor, the 99th percentile is then 35 to 130 ms.
"""

from __future__ import annotations

import os
import select
import struct
import subprocess
import sys
import time
from contextlib import ExitStack
from dataclasses import replace

import bench_relay as bench
from uinputrelay import DesiredNode, DesiredPeripheral, DesiredState, Engine

from harness.bluetooth.cable import UhidGamepad, on_radio
from harness.bluetooth.controllers.models import MODELS

PLAYER, FRIEND = "AA:BB:CC:DD:EE:01", "AA:BB:CC:DD:EE:02"
RATE = 1000
SECONDS = 8
AIM = 0.016  # seconds; SDL waits that long for a report
_EVENT = struct.Struct("llHHi")
_LEFT_STICK = (3, 0)  # EV_ABS, ABS_X
_LEFT_STICK_IN_REPORT = 2


def main() -> int:
    """Measure and print the results."""
    subprocess.run(["modprobe", "hid-playstation"], check=True)
    with ExitStack() as stack:
        relay_process = stack.enter_context(bench._process((sys.executable, __file__, "relay")))
        command = (sys.executable, __file__, "friend")
        friend_process = stack.enter_context(
            subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        )
        assert friend_process.stdin is not None
        for child in (relay_process, friend_process):
            bench._first_line(child)
        pad = stack.enter_context(on_radio(MODELS["dualsense"], PLAYER))
        paths = bench._first_line(relay_process).split()
        hidraw, mirror = (os.open(path, os.O_RDONLY | os.O_NONBLOCK) for path in paths)
        subprocess.run(["udevadm", "settle"], check=True)
        print(f"99th percentile of the delay at {RATE} reports a second (aim {AIM * 1e3:.0f} ms):")
        for case in ("alone", "another pad gets its hidraw device", "it reconnects"):
            if case != "alone":
                os.write(friend_process.stdin.fileno(), b"\n")
            before = bench._cpu(relay_process.pid)
            raw, mirrored = _delays(pad, hidraw, mirror)
            cpu = (bench._cpu(relay_process.pid) - before) / (RATE * SECONDS)
            print(
                f"  {case}: hidraw {_percentile(raw)}, mirror {_percentile(mirrored)},"
                f" relay's CPU time {cpu / 1e3:.0f} us for each report"
            )
    return 0


def _percentile(delays: list[float]) -> str:
    return f"{sorted(delays)[len(delays) * 99 // 100] * 1e3:.1f} ms of {len(delays)} reports"


def _delays(pad: UhidGamepad, hidraw: int, mirror: int) -> tuple[list[float], list[float]]:
    """Move the left stick with each report, and return how late each position has arrived."""
    report = bytearray(pad.model.reports[0].at_rest())
    delays: dict[int, list[float]] = {hidraw: [], mirror: []}
    sent_at: dict[int, dict[int, float]] = {hidraw: {}, mirror: {}}
    due = time.monotonic()
    for count in range(RATE * SECONDS):
        position = report[_LEFT_STICK_IN_REPORT] = count % 256
        sent_at[hidraw][position] = sent_at[mirror][position] = time.monotonic()
        pad.send(bytes(report))
        due = max(due + 1 / RATE, time.monotonic())
        while ready := select.select(list(delays), [], [], max(due - time.monotonic(), 0))[0]:
            for fd in ready:
                for arrived in _positions(os.read(fd, 200 * _EVENT.size), is_raw=fd == hidraw):
                    if arrived in sent_at[fd]:  # otherwise the relay has repeated a report
                        delays[fd].append(time.monotonic() - sent_at[fd].pop(arrived))
    return delays[hidraw], delays[mirror]


def _positions(data: bytes, *, is_raw: bool) -> list[int]:
    if is_raw:
        return [data[_LEFT_STICK_IN_REPORT]]
    return [event[4] for event in _EVENT.iter_unpack(data) if event[2:4] == _LEFT_STICK]


def relay() -> None:
    """Serve both gamepads, and print the paths of the player's hidraw device and mirror."""
    engine = Engine(phys_prefix="bench")
    player, other = (
        DesiredPeripheral(address, exclusive=True, hidraw=True) for address in (PLAYER, FRIEND)
    )
    engine.apply(DesiredState((player, other)))
    print("started", flush=True)
    while len(engine.observe().peripherals[0].nodes) < 3:
        engine.step(0.1)
    state = engine.observe().peripherals[0]
    (gamepad,) = (node for node in state.nodes if node.snapshot.has_gamepad_controls)
    nodes = (DesiredNode(gamepad.snapshot, None),)
    engine.apply(DesiredState((replace(player, nodes=nodes), other)))
    assert state.hidraw is not None
    print(state.hidraw.path, gamepad.path, flush=True)
    engine.run()


def friend() -> None:
    """Connect the other gamepad for three seconds after each line of input."""
    import hidtools.device.sony_gamepad  # noqa: F401  (loading it would disturb the measurement)

    print("started", flush=True)
    for _ in sys.stdin:
        with on_radio(MODELS["dualsense"], FRIEND):
            time.sleep(3)


if __name__ == "__main__":
    if len(sys.argv) > 1:
        {"relay": relay, "friend": friend}[sys.argv[1]]()
    else:
        sys.exit(main())
