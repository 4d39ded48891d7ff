"""Stops bluetoothd and lets it start again, because it reads the bonds of a radio only once.

The other side is the script `restartable` in the image of bluetoothd, which explains both files.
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
    """Stop bluetoothd until `release`. Returns False if it does not run, or is that of a host."""
    if not (root / PIPE).exists():
        return False
    (root / HOLD).touch()
    was_running = _send(root / PIPE, b"\n")
    async with asyncio.timeout(_LONGEST_STOP):
        while _send(root / PIPE, b""):  # noqa: ASYNC110 - nothing signals the end of a reader
            await asyncio.sleep(_POLL_EVERY)
    return was_running


def release(root: Path) -> None:
    """Let bluetoothd start."""
    if (root / HOLD).exists():
        (root / HOLD).unlink()


def _send(pipe: Path, data: bytes) -> bool:
    """Returns whether the pipe has a reader (fifo(7))."""
    try:
        with os.fdopen(os.open(pipe, os.O_WRONLY | os.O_NONBLOCK), "wb", buffering=0) as file:
            file.write(data)
    except OSError as error:
        if error.errno not in (errno.ENXIO, errno.EPIPE):
            raise
        return False
    return True
