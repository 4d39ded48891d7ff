"""Stops bluetoothd and lets it start again, because it reads the bonds of a radio only once.

The script `restartable` in bluetoothd's image does the restart. It stops the daemon when a line
arrives in the pipe `PIPE`, and does not start the daemon while the file `HOLD` exists.
"""

from __future__ import annotations

import asyncio
import errno
import os
from pathlib import Path

PIPE = "stop"
HOLD = "loading"
# bluetoothd waits up to 10 s for its radios (src/main.c, SHUTDOWN_GRACE_SECONDS).
_LONGEST_STOP = 20.0  # seconds
_POLL_EVERY = 0.05  # seconds


async def stop(root: Path) -> bool:
    """Stop bluetoothd, wait until it has exited, and keep it stopped until `release` is called.

    Returns whether it was running. The host's own bluetoothd cannot be stopped, and the result is
    then False. Raises TimeoutError if bluetoothd does not exit in time.
    """
    if not (root / PIPE).exists():
        return False
    (root / HOLD).touch()
    was_running = _send(root / PIPE, b"\n")
    async with asyncio.timeout(_LONGEST_STOP):
        while _send(root / PIPE, b""):  # noqa: ASYNC110 - nothing signals the end of a reader
            await asyncio.sleep(_POLL_EVERY)
    return was_running


def release(root: Path) -> None:
    """Allow bluetoothd to start again after `stop`."""
    if (root / HOLD).exists():
        (root / HOLD).unlink()


def _send(pipe: Path, data: bytes) -> bool:
    """Write to a named pipe without blocking, and return whether it has a reader (fifo(7))."""
    try:
        with os.fdopen(os.open(pipe, os.O_WRONLY | os.O_NONBLOCK), "wb", buffering=0) as file:
            file.write(data)
    except OSError as error:
        if error.errno not in (errno.ENXIO, errno.EPIPE):
            raise
        return False
    return True
