"""Find out why a command cannot work on this machine, before anything is installed or built.

Nothing here may refuse a machine on which the command would work. So the sizes are lower bounds,
and anything in the cache that looks like the result of a build counts as built.
"""

from __future__ import annotations

import os
import shutil
import sys
from collections import Counter
from pathlib import Path
from typing import NamedTuple

from tools import cache, needs

from . import git, plan

# The sessions of nox that list the files with git, or read earlier commits.
_SESSIONS_WITH_GIT = {"docs", "lint", "release", "update-test"}
_MEGABYTE = 10**6


class _Result(NamedTuple):
    """Something that a command leaves on the disk. It exists if `pattern` matches in `folder`."""

    folder: Path
    pattern: str
    megabytes: int


def of_the_system() -> str:
    """Return a sentence if this is not Linux, and otherwise ""."""
    if sys.platform == "linux":
        return ""
    return (
        f"this command needs Linux, not {sys.platform}; run it in a virtual machine with Debian 13"
    )


def find(command: str, options: list[str], request: plan.Request | None) -> str:
    """Return a sentence that says why the command cannot work and what to do, or ""."""
    boots = command == "demo" or (request is not None and request.boots_a_guest)
    return (
        (_of_the_guest() if boots else "")
        or _of_the_folder()
        or _of_git(command, options, request)
        or _of_the_disk(_results(command, boots=boots))
    )


def _of_the_guest() -> str:
    if obstacle := needs.why_no_guest():
        return f"{obstacle}; run all that works without it: ./dev test"
    if obstacle := needs.why_no_mounts():
        return (
            f"the virtual machine and the images need mounts, and {obstacle}. Use sudo on a machine"
            " or in a privileged container, or run all that works without: ./dev test"
        )
    return ""


def _of_the_folder() -> str:
    if os.access(plan.ROOT, os.W_OK):
        return ""
    return f"the environments are made in {plan.ROOT}, where you cannot write; use your own clone"


def _of_git(command: str, options: list[str], request: plan.Request | None) -> str:
    if request is None:
        uses_git = command == "nox" and not _SESSIONS_WITH_GIT.isdisjoint(options)
    else:
        uses_git = not request.for_pytest
    if uses_git and not git.is_clone():
        return git.not_a_clone()
    if request and uses_git and not request.is_quick and git.lacks_the_releases():
        return (
            "these tests read earlier releases, which this clone lacks; run: git fetch --unshallow"
        )
    return ""


def _results(command: str, *, boots: bool) -> list[_Result]:
    """Return what the command has to leave on the disk."""
    if command not in ("demo", "test"):
        return []
    home = cache.home()
    results = []
    # The packages of the environment are links to the files in uv's own cache.
    if not (plan.ROOT / ".nox/shared").exists() and "UV_CACHE_DIR" not in os.environ:
        results.append(_Result(home.parent, "uv", 600))
    if not boots:
        return results
    if not needs.QEMU.exists():
        results.append(_Result(Path("/usr"), f"bin/{needs.QEMU.name}", 150))
    results.append(_Result(home, "root-*", 1900))
    # A shard may need only the virtual machine.
    if command == "demo":
        results.append(_Result(home, "buildah", 700))
        results.append(_Result(home, "recent/store/*", 300))
        if "KUBERNETES_BINARIES" not in os.environ:
            results.append(_Result(home, "controlplane-*", 190))
    return results


def _of_the_disk(results: list[_Result]) -> str:
    missing = [result for result in results if not any(result.folder.glob(result.pattern))]
    # Several of the folders can be on the same file system.
    needed: Counter[int] = Counter()
    for result in missing:
        needed[result.folder.stat().st_dev] += result.megabytes * _MEGABYTE
    # The cache comes first, because the user can move it with a variable.
    for folder in (result.folder for result in reversed(missing)):
        wanted = needed[folder.stat().st_dev]
        free = _free_bytes(folder)
        if free < wanted:
            move = (
                ""
                if folder == Path("/usr")
                else ", or set XDG_CACHE_HOME to a folder on another disk"
            )
            return (
                f"what is still to be built needs at least {wanted / 1e9:.1f} GB, but {folder} has"
                f" only {free / 1e9:.1f} GB free; make room{move}"
            )
    return ""


def _free_bytes(folder: Path) -> int:
    usage = shutil.disk_usage(folder)
    # root can also use the blocks that a file system reserves, which `free` leaves out.
    return usage.total - usage.used if os.geteuid() == 0 else usage.free
