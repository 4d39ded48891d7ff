"""Write files so that a kill or a power failure leaves either the old or the new content."""

from __future__ import annotations

import asyncio
import os
from collections.abc import Callable
from pathlib import Path
from typing import ParamSpec, TypeVar

T = TypeVar("T")
P = ParamSpec("P")


def temporary_path(path: Path) -> Path:
    """Return the path under which `write_atomically` writes a file before it renames it.

    The name is fixed, so the next write replaces the file of a killed process. A container runtime
    ignores the file, because its name does not end in .json.
    """
    return path.with_name(f".{path.name}.tmp")


def write_atomically(target: Path, body: bytes) -> None:
    """Replace the content of a file that only its owner can read, and flush it to the disk."""
    temporary = temporary_path(target)
    descriptor = os.open(temporary, os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o600)
    try:
        with os.fdopen(descriptor, "wb") as file:
            file.write(body)
            file.flush()
            os.fsync(file.fileno())
        temporary.replace(target)
    except BaseException:
        temporary.unlink(missing_ok=True)
        raise
    sync_directory(target.parent)


def sync_directory(directory: Path) -> None:
    """Flush a directory to the disk, so that a renamed or deleted file stays so after a crash."""
    descriptor = os.open(directory, os.O_RDONLY | os.O_DIRECTORY)
    try:
        os.fsync(descriptor)
    finally:
        os.close(descriptor)


async def in_thread(function: Callable[P, T], *args: P.args, **kwargs: P.kwargs) -> T:
    """Run `function` in a thread, and wait for its end even if the caller is cancelled.

    A thread cannot be cancelled, and would otherwise change a claim's file while the next work for
    the claim is already running.
    """
    thread = asyncio.ensure_future(asyncio.to_thread(function, *args, **kwargs))
    try:
        return await asyncio.shield(thread)
    except asyncio.CancelledError:
        await asyncio.wait([thread])
        raise
