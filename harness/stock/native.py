"""Run a program of a guest's root file system on the host's processor, without changing the host."""

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path

from harness.vm.setpriv import END_WITH_PARENT

_NAMESPACES = ("--mount", "--net", "--pid", "--ipc", "--uts", "--cgroup")


def command(tree: Path, folders: Mapping[str, Path], *argv: str) -> list[str]:
    """Return the command that runs `argv` in this root, and in namespaces of its own.

    `folders` has the host's folder for some paths in the root. Changes of all other files are lost.
    SIGKILL ends the command with all its processes.
    """
    mounts = [str(path) for target, source in folders.items() for path in (source, target)]
    script = Path(__file__).with_suffix(".sh")
    unshare = ("unshare", *_NAMESPACES, "--kill-child")
    return [*END_WITH_PARENT, *unshare, "sh", str(script), str(tree), *mounts, "--", *argv]
