"""Kill the driver at each point of prepare and unprepare, restart it, and retry the call.

The retry must return the same devices as without the kill, and unprepare must leave no files.
"""

from __future__ import annotations

import asyncio
import contextlib
import itertools
import os
import signal
import sys
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from pathlib import Path

import pytest
from draplugin.testing import FakeKubelet, PreparedDevice, PrepareFailed, UnprepareFailed

from . import killable_driver
from .builders import DRIVER, claim_object, claim_path, ref
from .scripted import ScriptedServer
from .shared.waiting import until

TREE = Path(__file__).parent
Devices = dict[str, tuple[PreparedDevice, ...]]


class DriverProcesses:
    """Starts drivers that are killed at a chosen point.

    They are forked from one process that has already imported all modules.
    """

    def __init__(self, process: asyncio.subprocess.Process) -> None:
        self._process = process

    @asynccontextmanager
    async def running(
        self, operation: str, point: int, root: Path, url: str
    ) -> AsyncIterator[None]:
        assert self._process.stdin is not None
        self._process.stdin.write(f"{operation} {point} {root} {url}\n".encode())
        child = int(await self._line())
        try:
            yield
        finally:
            with contextlib.suppress(ProcessLookupError):
                os.kill(child, signal.SIGKILL)
            assert await self._line() == "killed"

    async def _line(self) -> str:
        assert self._process.stdout is not None
        return (await self._process.stdout.readline()).decode().strip()


@pytest.fixture
async def processes() -> AsyncIterator[DriverProcesses]:
    process = await asyncio.create_subprocess_exec(
        sys.executable,
        *("-m", "tests.killable_driver"),
        cwd=TREE.parent,
        stdin=asyncio.subprocess.PIPE,
        stdout=asyncio.subprocess.PIPE,
    )
    yield DriverProcesses(process)
    assert process.stdin is not None
    process.stdin.close()
    await process.wait()


DIRECTORIES = ("cdi", "locks", f"plugins/{DRIVER}", "plugins_registry")


def files(root: Path, *directories: str) -> list[str]:
    """Return the driver's files below `root`: CDI files, lock files and sockets."""
    paths = (path for name in directories or DIRECTORIES for path in (root / name).glob("*"))
    return sorted(str(path.relative_to(root)) for path in paths)


@asynccontextmanager
async def restarted(root: Path, url: str) -> AsyncIterator[None]:
    """Run the next instance of the driver, registered with the kubelet."""
    plugin = killable_driver.plugin(root, url)
    async with plugin:
        await until(lambda: plugin.registration.state == "registered")
        yield
    await plugin._api.close()


@pytest.mark.timeout(240)
async def test_prepare_returns_the_same_devices_after_kill_at_any_point(
    kubelet_root: Path, server: ScriptedServer, processes: DriverProcesses
) -> None:
    server.set_object(claim_path(ref()), claim_object(ref()))
    devices: dict[int, Devices] = {}
    for point in itertools.count():
        root = kubelet_root / str(point)
        async with FakeKubelet(root) as kubelet:
            killed = False
            async with processes.running("prepare", point, root, server.url):
                await kubelet.registered(DRIVER)
                try:
                    devices[point] = await kubelet.prepare(DRIVER, ref())
                except PrepareFailed:
                    killed = True
            async with restarted(root, server.url):
                if killed:
                    devices[point] = await kubelet.prepare(DRIVER, ref())
                assert files(root, "cdi", "locks") == [
                    f"cdi/{DRIVER}-{ref().uid}.json",
                    f"locks/{ref().uid}",
                ], f"point {point}"
                await kubelet.unprepare(DRIVER, ref())
            assert files(root) == [], f"point {point}"
        if not killed:
            break
    assert all(result == devices[point] for result in devices.values())
    assert point > 8, "no points were counted"


@pytest.mark.timeout(240)
@pytest.mark.parametrize("operation", [pytest.param("prepare", marks=pytest.mark.ci), "unprepare"])
async def test_unprepare_leaves_no_files_after_kill_at_any_point(
    kubelet_root: Path, server: ScriptedServer, processes: DriverProcesses, operation: str
) -> None:
    server.set_object(claim_path(ref()), claim_object(ref()))
    for point in itertools.count():
        root = kubelet_root / str(point)
        async with FakeKubelet(root) as kubelet:
            killed = False
            async with processes.running(operation, point, root, server.url):
                await kubelet.registered(DRIVER)
                try:
                    await kubelet.prepare(DRIVER, ref())
                    await kubelet.unprepare(DRIVER, ref())
                except (PrepareFailed, UnprepareFailed):
                    killed = True
            async with restarted(root, server.url):
                await kubelet.unprepare(DRIVER, ref())
            assert files(root) == [], f"point {point}"
        if not killed:
            break
    assert point > 5, "no points were counted"
