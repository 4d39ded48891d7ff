"""Measures the time from a controller's return to its first event, with and without the relay.

Run it in the lab, as bench_relay.py. The input node appears, and a stick moves every millisecond.
One reader has the mirror open. The other opens the input node itself as soon as it exists, which no
real program can do sooner. The time of the radio and of bluetoothd comes before both.
"""

from __future__ import annotations

import itertools
import os
import select
import struct
import subprocess
import sys
import time
from contextlib import ExitStack, suppress
from statistics import median

import bench_relay
from bench_relay import _device, _first_line, _process

ROUNDS = 15
PHYS = "source/uinputrelay"


def _drain(fd: int) -> None:
    with suppress(BlockingIOError):
        while True:
            os.read(fd, 4096)


def _wake(mirror: int) -> tuple[float, float]:
    """Return the ms from the input node's creation to an event there, and in the mirror."""
    with _device(PHYS) as source, ExitStack() as stack:
        began = time.monotonic()
        arrived = dict[int, float]()
        direct = os.open(source.path, os.O_RDONLY | os.O_NONBLOCK)
        stack.callback(os.close, direct)
        for position in itertools.cycle((10, 240)):
            events = ((3, 0, position), (0, 0, 0))
            os.write(source.fd, b"".join(struct.pack("llHHi", 0, 0, *event) for event in events))
            waiting = [fd for fd in (direct, mirror) if fd not in arrived]
            for fd in select.select(waiting, [], [], 0.001)[0]:
                arrived[fd] = (time.monotonic() - began) * 1e3
            if len(arrived) == 2 or time.monotonic() > began + 30:
                break
        return arrived[direct], arrived[mirror]


def main() -> None:
    """Print the median and the worst round."""
    with ExitStack() as stack:
        with _device(PHYS) as source:
            command = (sys.executable, bench_relay.__file__, "uinputrelay", source.path)
            path = _first_line(stack.enter_context(_process(command)))
        mirror = os.open(path, os.O_RDONLY | os.O_NONBLOCK)
        rounds = []
        for _ in range(ROUNDS):
            subprocess.run(["udevadm", "settle"], check=True)
            time.sleep(0.5)  # the controller sleeps
            _drain(mirror)
            rounds.append(_wake(mirror))
    added = [relayed - direct for direct, relayed in rounds]
    print(f"from a wake to the first event: {median(times[0] for times in rounds):.1f} ms directly")
    print(f"  the relay adds {median(added):.1f} ms at the median, and at most {max(added):.1f} ms")


if __name__ == "__main__":
    main()
