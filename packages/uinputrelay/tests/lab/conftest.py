"""Fixtures of the tests that need a real kernel."""

from __future__ import annotations

import os
import subprocess
import tempfile
import termios
import tty
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest
from uinputrelay import Snapshot
from uinputrelay._mirrors.udevrule import UdevRule

from .devices import ADDRESS, PREFIX, Bench, Plug, Read, Reader, Source, select_by_phys
from .relayprocess import Relay
from .uhid import Emulate, Hid


@pytest.fixture
def bench(request: pytest.FixtureRequest) -> Iterator[Bench]:
    """An engine that selects input nodes by phys, or with the `SELECT` of the test module."""
    new_bench = Bench(getattr(request.module, "SELECT", select_by_phys))
    yield new_bench
    new_bench.close()


@pytest.fixture
def start_relay() -> Iterator[Callable[[], Relay]]:
    """Start relays on the same socket, which are ended after the test."""
    relays: list[Relay] = []
    with tempfile.TemporaryDirectory(prefix="relay-", dir="/tmp") as folder:

        def start() -> Relay:
            relays.append(Relay(Path(folder, "relay.sock")))
            return relays[-1]

        yield start
        for relay in relays:
            if relay.parent.poll() is None:
                relay.end()


@pytest.fixture
def relay(start_relay: Callable[[], Relay]) -> Relay:
    """A relay process."""
    return start_relay()


@pytest.fixture
def plug() -> Iterator[Plug]:
    """Create input nodes that are removed at the end."""
    sources: list[Source] = []

    def make(snapshot: Snapshot, address: str = ADDRESS) -> Source:
        sources.append(Source(snapshot, address))
        return sources[-1]

    yield make
    for source in sources:
        source.unplug()


@pytest.fixture
def read() -> Iterator[Read]:
    """Open readers that are closed at the end."""
    readers: list[Reader] = []

    def make(path: str) -> Reader:
        readers.append(Reader(path))
        return readers[-1]

    yield make
    for reader in readers:
        reader.close()


@pytest.fixture
def emulate() -> Iterator[Emulate]:
    """Remove HID devices at the end."""
    devices: list[Hid] = []

    def keep(device: Hid) -> Hid:
        devices.append(device)
        return device

    yield keep
    for device in devices:
        device.unplug()


@pytest.fixture
def udev_rule() -> Iterator[UdevRule]:
    """The udev rule for the mirrors of `bench`, which is removed at the end."""
    path = Path("/run/udev/rules.d/72-lab.rules")
    yield UdevRule(path, PREFIX)
    path.unlink(missing_ok=True)
    subprocess.run(["udevadm", "control", "--reload"], check=True)


@pytest.fixture
def terminal() -> Iterator[int]:
    """The active virtual terminal, which delivers each typed character immediately."""
    fd = os.open("/dev/tty0", os.O_RDWR | os.O_NOCTTY | os.O_NONBLOCK)
    before = termios.tcgetattr(fd)
    tty.setraw(fd)
    termios.tcflush(fd, termios.TCIFLUSH)
    yield fd
    termios.tcsetattr(fd, termios.TCSAFLUSH, before)
    os.close(fd)
