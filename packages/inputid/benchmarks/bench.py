"""Measure how long it takes to import inputid and to classify a device.

Run it with `python benchmarks/bench.py`. It prints the import time relative to the start of Python,
and all other times relative to reading one small file, so that results of different machines can be
compared.
"""

from __future__ import annotations

import subprocess
import sys
import tempfile
import timeit
from collections.abc import Callable
from pathlib import Path
from statistics import median

from inputid import Capabilities, classes, explain, properties

GAMEPAD = Capabilities.from_mapping(
    {"ev": "b", "key": "7cdb000000000000 0 0 0 0", "abs": "3003f", "id": [5, 0x54C, 0xCE6, 0x8100]}
)
KEYBOARD = Capabilities.from_mapping({"ev": "120013", "key": "fffffffffffffffe", "msc": "10"})
TOUCHPAD = Capabilities.from_mapping(
    {
        "ev": "b",
        "key": "e420 10000 0 0 0 0",
        "abs": "660800011000003",
        "props": "5",
        "x": [0, 3097, 31],
        "y": [0, 2119, 32],
    }
)
DEVICES = {"gamepad": GAMEPAD, "keyboard": KEYBOARD, "touchpad": TOUCHPAD}


def microseconds(call: Callable[[], object]) -> float:
    """Return the time of one call, the shortest of five measurements."""
    number, _ = timeit.Timer(call).autorange()
    return min(timeit.repeat(call, number=number, repeat=5)) / number * 1e6


def start_milliseconds(statement: str) -> float:
    """Return the median time in which a new Python process runs a statement, of ten runs."""
    command = [sys.executable, "-I", "-c", statement]

    def start() -> float:
        return timeit.timeit(lambda: subprocess.run(command, check=True), number=1)

    return median(start() for _ in range(10)) * 1000


def measure_imports() -> None:
    bare = start_milliseconds("pass")
    print(f"start of Python            {bare:8.1f} ms")
    for name in ("inputid", "inputid._cli", "dataclasses"):
        time = start_milliseconds(f"import {name}")
        print(f"import {name:<19} {time - bare:+8.1f} ms  ({time / bare:.2f} of a bare start)")


def measure_calls() -> None:
    with tempfile.TemporaryDirectory() as folder:
        attribute = Path(folder) / "key"
        attribute.write_text("7cdb000000000000 0 0 0 0\n")
        unit = microseconds(lambda: attribute.read_bytes())
    print(f"reading one file           {unit:8.1f} us")
    for title, call in (("classes", classes), ("properties", properties), ("explain", explain)):
        for name, device in DEVICES.items():
            time = microseconds(lambda call=call, device=device: call(device))  # type: ignore[misc]
            print(f"{title:<11} of a {name:<9} {time:8.1f} us  ({time / unit:.2f} of a read)")
    text = TOUCHPAD.to_json()
    time = microseconds(lambda: Capabilities.from_json(text))
    print(f"from_json                  {time:8.1f} us  ({time / unit:.2f} of a read)")


if __name__ == "__main__":
    measure_imports()
    measure_calls()
