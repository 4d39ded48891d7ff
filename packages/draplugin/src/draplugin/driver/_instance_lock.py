"""Let only one instance of a driver change claims at a time, during a rolling update.

Each instance knows only in its memory which devices it is preparing. The Go helper locks a file
for each call (kubeletplugin, Serialize). Here the calls of one instance share the lock, so that
different claims are still prepared concurrently.
"""

from __future__ import annotations

import asyncio
import fcntl
import logging
import os
from pathlib import Path

_log = logging.getLogger("draplugin")
# Seconds between two attempts to take the lock. The lock is polled, because a thread that waits in
# flock() could not be cancelled.
_POLL = 0.02


class InstanceLock:
    """An exclusive lock on the driver's directory, which the calls of one process share.

    The kernel releases the lock when the process ends.
    """

    def __init__(self, directory: Path) -> None:
        self._directory = directory
        self._descriptor: int | None = None
        self._users = 0

    async def __aenter__(self) -> None:
        if not self._acquire():
            _log.info("waiting until the other instance of this driver has finished its claims")
        while not self._acquire():  # noqa: ASYNC110 - see _POLL
            await asyncio.sleep(_POLL)
        self._users += 1

    async def __aexit__(self, *exc: object) -> None:
        self._users -= 1
        if not self._users and self._descriptor is not None:
            # Closing the descriptor would not release the lock if the handler has forked a process.
            fcntl.flock(self._descriptor, fcntl.LOCK_UN)
            os.close(self._descriptor)
            self._descriptor = None

    def _acquire(self) -> bool:
        if self._descriptor is not None:
            return True
        try:
            descriptor = os.open(self._directory, os.O_RDONLY | os.O_DIRECTORY)
        except (FileNotFoundError, NotADirectoryError):
            # Without the directory no instance has a socket, so the kubelet cannot call any
            # instance.
            return True
        try:
            fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except OSError as error:
            os.close(descriptor)
            if isinstance(error, BlockingIOError):
                return False
            raise
        self._descriptor = descriptor
        return True
