"""The relay as processes that tests kill, and the states that a client of it waits for."""

from __future__ import annotations

import asyncio
import os
import signal
import subprocess
import sys
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path

from inputid import codes
from uinputrelay import Client, DesiredState, Observed

from harness.waiting import wait_until

from .devices import TIMEOUT, Event, Reader, await_events

PREFIX = "lab.daemon"


class Relay:
    """A relay with its parent process. It can be restarted on the same socket."""

    def __init__(self, path: Path) -> None:
        self.path = path
        self.parent = self._start()

    def _start(self) -> subprocess.Popen[bytes]:
        command = [sys.executable, "-m", "uinputrelay", "serve"]
        options = ["--socket", str(self.path), "--phys-prefix", PREFIX]
        return subprocess.Popen([*command, *options])

    @property
    def pid(self) -> int:
        """The process that forwards events."""
        pid = self.parent.pid
        return int(Path(f"/proc/{pid}/task/{pid}/children").read_text())

    @property
    def has_child(self) -> bool:
        """Whether a process forwards events. It does not after another relay has taken over."""
        pid = self.parent.pid
        return bool(Path(f"/proc/{pid}/task/{pid}/children").read_text())

    def kill(self) -> None:
        """Kill only the process that forwards events. Its parent starts another one."""
        os.kill(self.pid, signal.SIGKILL)

    def lose(self) -> None:
        """Kill all processes at once, as when their container is killed."""
        pid = self.pid
        self.parent.kill()
        with suppress(ProcessLookupError):
            os.kill(pid, signal.SIGKILL)
        self.parent.wait(30)
        wait_until(lambda: not Path(f"/proc/{pid}").exists(), "the end of the relay")

    def end(self) -> int:
        """End the relay with SIGTERM and return its exit status."""
        self.parent.terminate()
        return self.parent.wait(30)

    def restart(self) -> None:
        self.parent = self._start()


def process_status(pid: int) -> dict[str, str]:
    """Return the fields of /proc/PID/status."""
    lines = Path(f"/proc/{pid}/status").read_text().splitlines()
    return dict(line.split(":\t", 1) for line in lines)


async def until(client: Client, condition: Callable[[Observed], bool]) -> Observed:
    """Wait for an observed state that meets a condition."""

    async def wait() -> Observed:
        if client.latest is not None and condition(client.latest):
            return client.latest
        async for observed in client:
            if observed is not None and condition(observed):
                return observed
        raise AssertionError("the client ended")

    return await asyncio.wait_for(wait(), TIMEOUT)


def numbers(observed: Observed) -> dict[str, list[int | None]]:
    return {p.address: [node.minor for node in p.nodes] for p in observed.peripherals}


def devices(observed: Observed) -> list[str]:
    """Identify each virtual device, also if its number is the same as that of an earlier one."""
    return [node.device for p in observed.peripherals for node in p.nodes]


def has_applied(desired: DesiredState) -> Callable[[Observed], bool]:
    return lambda observed: observed.desired_digest == desired.digest


def all_connected(count: int) -> Callable[[Observed], bool]:
    def condition(observed: Observed) -> bool:
        nodes = [node for peripheral in observed.peripherals for node in peripheral.nodes]
        return len(nodes) == count and all(node.connected for node in nodes)

    return condition


def keys(reader: Reader, count: int) -> list[Event]:
    """Wait for this many presses and releases. The kernel repeats pressed keys with value 2."""
    seen: list[Event] = []
    while len(seen) < count:
        seen += [e for e in await_events(reader, 1) if e[0] == codes.EV_KEY and e[2] != 2]
    return seen
