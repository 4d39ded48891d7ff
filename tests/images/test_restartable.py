"""The script that restarts bluetoothd inside its container, with the operator's side of it."""

from __future__ import annotations

import asyncio
import os
import signal
import subprocess
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager, suppress
from pathlib import Path

import pytest
from bluetooth_operator.bonds import bluetoothd

from harness.containers.sandbox import IMAGE
from harness.waiting import until

# Like bluetoothd it needs a moment to end.
DAEMON = "trap 'kill $!; sleep 0.2; echo ended; exit' TERM; sleep 600 >/dev/null & echo $$; wait"
# With this library, a signal during read(2) acts like one that was handled just before the call.
UNINTERRUPTED_READ = b"""
#include <errno.h>
#include <sys/syscall.h>
#include <unistd.h>
ssize_t read(int file, void *buffer, size_t size) {
    ssize_t result;
    do result = syscall(SYS_read, file, buffer, size);
    while (result < 0 && errno == EINTR);
    return result;
}
"""


@asynccontextmanager
async def running(folder: Path) -> AsyncIterator[asyncio.subprocess.Process]:
    command = (IMAGE / "bin/restartable", folder, "sh", "-c", DAEMON)
    process = await asyncio.create_subprocess_exec(*command, stdout=-1, start_new_session=True)
    try:
        yield process
    finally:
        with suppress(ProcessLookupError):
            os.killpg(process.pid, signal.SIGKILL)
        await process.communicate()


@pytest.fixture
async def script(tmp_path: Path) -> AsyncIterator[asyncio.subprocess.Process]:
    async with running(tmp_path) as process:
        yield process


async def test_the_daemon_has_ended_when_stop_returns_and_starts_after_the_release(
    script, tmp_path: Path
) -> None:
    for _ in range(3):
        pid = int(await script.stdout.readline())
        assert await bluetoothd.stop(tmp_path)
        with pytest.raises(ProcessLookupError):
            os.kill(pid, 0)
        assert await script.stdout.readline() == b"ended\n"
        bluetoothd.release(tmp_path)
    assert script.returncode is None


async def test_a_daemon_that_ends_by_itself_before_a_stop_leaves_nothing_that_takes_the_next(
    script, tmp_path
):
    pid = int(await script.stdout.readline())
    (tmp_path / bluetoothd.HOLD).touch()
    os.kill(pid, signal.SIGTERM)
    assert await script.stdout.readline() == b"ended\n"
    await until(lambda: not bluetoothd._send(tmp_path / bluetoothd.PIPE, b""), "no reader")
    bluetoothd.release(tmp_path)
    await script.stdout.readline()
    assert await bluetoothd.stop(tmp_path)
    assert await script.stdout.readline() == b"ended\n"


async def test_the_container_ends_with_a_daemon_that_crashes(script) -> None:
    os.kill(int(await script.stdout.readline()), signal.SIGKILL)
    assert await script.wait() == 128 + signal.SIGKILL


@pytest.mark.parametrize("is_stopped", [False, True])
async def test_sigterm_ends_the_daemon_first(script, tmp_path: Path, is_stopped: bool) -> None:
    await script.stdout.readline()
    if is_stopped:
        await bluetoothd.stop(tmp_path)
    script.terminate()
    assert (await script.communicate())[0] == b"ended\n"
    assert script.returncode == 0


async def test_a_sigterm_right_after_the_start_is_not_lost(tmp_path_factory):
    """Many at once, so that the signal meets processes that were forked and have not run yet."""

    async def end_at_once():
        async with running(tmp_path_factory.mktemp("bonds")) as process:
            await process.stdout.readline()
            process.terminate()
            return await process.wait()

    async def in_turn():
        return {await end_at_once() for _ in range(12)}

    assert await asyncio.gather(*(in_turn() for _ in range(16))) == [{0}] * 16


async def test_a_sigterm_just_before_the_shell_reads_is_not_lost(tmp_path, monkeypatch):
    library = tmp_path / "read.so"
    command = ["gcc", "-shared", "-fPIC", "-xc", "-o", library, "-"]
    await asyncio.to_thread(subprocess.run, command, input=UNINTERRUPTED_READ, check=True)
    monkeypatch.setenv("LD_PRELOAD", str(library))
    async with running(tmp_path) as process:
        await process.stdout.readline()
        status = Path(f"/proc/{process.pid}/status")
        await until(lambda: "(sleeping)" in status.read_text(), "the shell waits")
        process.terminate()
        assert await process.stdout.readline() == b"ended\n"
        assert await process.wait() == 0


async def test_the_bluetoothd_of_a_host_is_not_stopped(tmp_path: Path) -> None:
    assert not await bluetoothd.stop(tmp_path)
    assert os.listdir(tmp_path) == []  # noqa: PTH208
