"""Write cpio archives in the "newc" format, which the kernel reads as initramfs."""

from __future__ import annotations

import subprocess
import tempfile
from collections.abc import Mapping
from pathlib import Path

_COMMAND = ("cpio", "--create", "--format=newc", "--owner=0:0", "--quiet")


def archive(files: Mapping[str, tuple[int, bytes]]) -> bytes:
    """Return a cpio archive of `files`, which maps each path to its mode and its content."""
    with tempfile.TemporaryDirectory() as folder:
        for name, (mode, data) in files.items():
            path = Path(folder, name)
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_bytes(data)
            path.chmod(mode)
        # The kernel creates no parent folder, so a folder has to come before its files.
        paths = sorted(Path(folder).rglob("*"))
        for path in filter(Path.is_dir, paths):
            path.chmod(0o755)
        names = "\n".join(str(path.relative_to(folder)) for path in paths)
        return subprocess.check_output(_COMMAND, input=names.encode(), cwd=folder)


def file(data: bytes, mode: int = 0o644) -> tuple[int, bytes]:
    """Return a regular file as a value for `archive`."""
    return mode, data
