"""Programs of the node that read a sensor, with unchanged releases of bleak and habluetooth."""

from __future__ import annotations

import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from harness.stock.node import StockNode
from tools import cache

_LIBRARIES = ("bleak==3.1.0", "habluetooth==8.1.0")
# That of the node.
_PYTHON = ("--python-version=3.13", "--python-platform=x86_64-manylinux_2_28")


def libraries() -> Path:
    """Return a folder in the cache with the libraries and what they need."""

    def install(folder: Path) -> None:
        options = ("--quiet", f"--python={sys.executable}", f"--target={folder}", *_PYTHON)
        subprocess.run(["uv", "pip", "install", *options, *_LIBRARIES], check=True)

    return cache.entry(f"stock-sensor-{cache.key(*_LIBRARIES, *_PYTHON)}", install)


@contextmanager
def reading(node: StockNode, how: str) -> Iterator[None]:
    """The node's user looks for the sensor while the block runs, and then reads it.

    It advertises only then, because bleak ends its scan as soon as it has found it.
    guest/thermometer.py explains `how`.
    """
    node.sensor("sleep")
    program = f"python3 /srv/guest/thermometer.py {how} {node.sensor('address')}"
    with node.terminal(f"PYTHONPATH=~/libraries {program}") as terminal:
        yield
        node.sensor("advertise")
        assert terminal.finish() == 0, terminal.plain
        assert f"read {'private' if how == 'private' else '21.5'}" in terminal.plain
        assert how != "habluetooth" or "heard 40026608" in terminal.plain


def read(node: StockNode, how: str) -> None:
    """Read the sensor once."""
    with reading(node, how):
        pass
