"""Start the fork server: the process (`serve.py`) that forks one process per emulated controller.

One fork server serves a whole test run.
"""

from __future__ import annotations

import asyncio
import atexit
import os
import subprocess
import sys
import tempfile
from pathlib import Path

from harness.waiting import until

_Streams = tuple[asyncio.StreamReader, asyncio.StreamWriter]
# The import of bumble took over a minute on a busy emulated machine.
_SECONDS = 300.0

_process: subprocess.Popen[bytes] | None = None
_folder: tempfile.TemporaryDirectory[str] | None = None


def start() -> None:
    """Start the fork server unless it is running. Does not wait until it is ready."""
    global _process, _folder
    if _process and _process.poll() is None:
        return
    _folder = tempfile.TemporaryDirectory(prefix="lab-controllers-", dir="/run")
    with _log().open("ab") as log:
        _process = subprocess.Popen(
            [sys.executable, "-m", "harness.bluetooth.controllers.serve", str(_socket())],
            stdin=subprocess.DEVNULL,
            stdout=log,
            stderr=log,
        )
    atexit.register(stop)


def stop() -> None:
    """Stop the fork server. Running controllers continue."""
    global _process
    if _process:
        _process.kill()
        _process.wait()
        _process = None
    if _folder:
        _folder.cleanup()


async def connect() -> _Streams:
    """Fork a controller and return the connection to it.

    Starts the fork server if necessary, and waits until it is ready. Raises RuntimeError with its
    log if it ends.
    """
    start()
    connection: _Streams | None = await until(
        _try_connecting, "the fork server", seconds=_SECONDS, interval=0.1
    )
    assert connection
    return connection


async def _try_connecting() -> _Streams | None:
    assert _process
    if _process.poll() is not None:
        raise RuntimeError(f"the fork server ended:\n{_log().read_text()[-3000:]}")
    try:
        return await asyncio.open_unix_connection(str(_socket()))
    except (FileNotFoundError, ConnectionRefusedError):  # the server does not listen yet
        return None


def _socket() -> Path:
    assert _folder
    return Path(_folder.name, "socket")


def _log() -> Path:
    assert _folder
    return Path(os.environ.get("LAB_RESULTS") or _folder.name, "controllers.log")
