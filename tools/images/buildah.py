"""Run buildah with a storage of its own in the cache, so that the user's images stay unchanged."""

from __future__ import annotations

import os
import platform
import resource
import subprocess
import sys
from collections.abc import Iterator
from functools import cache
from pathlib import Path

from tools import needs
from tools.cache import home

# Architecture of an image -> its name in the kernel.
MACHINES = {"amd64": "x86_64", "arm64": "aarch64"}
NATIVE = next(name for name, machine in MACHINES.items() if machine == platform.machine())


class BuildError(Exception):
    """An image could not be built. The message says what failed and what to do."""


def run(*arguments: str | Path, architecture: str = NATIVE, silent: bool = False) -> str:
    """Run a buildah command and return its standard output. Its messages go to stderr.

    `silent` discards the messages, for a command that is expected to fail. Each architecture uses a
    separate storage, because the names of their images are the same. buildah runs with the
    isolation `chroot`, which needs no container runtime. Raises BuildError.
    """
    environment = {**os.environ, "BUILDAH_ISOLATION": "chroot"}
    verb, *rest = map(str, arguments)
    limits = _limits() if verb in ("build", "from") else ()
    command = [*_command(architecture, _driver()), verb, *limits, *rest]
    result = subprocess.run(
        command,
        env=environment,
        stdout=subprocess.PIPE,
        stderr=subprocess.DEVNULL if silent else None,
        text=True,
        check=False,
    )
    if result.returncode:
        if not silent:
            print(result.stdout, file=sys.stderr)
        raise BuildError(f"buildah {arguments[0]} failed; see its messages above")
    return result.stdout.strip()


def _limits() -> Iterator[str]:
    """Yield --ulimit options for buildah that a process without CAP_SYS_RESOURCE can set.

    Without them, buildah 1.39 raises the limits for each step, which fails in many containers.
    buildah 1.28 first lowers its own limit of processes to the kernel's pid_max, which is 32768 by
    default.
    """
    for name, kind in (("nofile", resource.RLIMIT_NOFILE), ("nproc", resource.RLIMIT_NPROC)):
        limit = min(most for most in (resource.getrlimit(kind)[1], 32768) if most >= 0)
        yield f"--ulimit={name}={limit}:{limit}"


def _command(architecture: str, driver: str) -> list[str]:
    storage = home() / ("buildah" if architecture == NATIVE else f"buildah-{architecture}")
    runtime = f"--runroot={storage}-run"
    return ["buildah", f"--root={storage}", runtime, f"--storage-driver={driver}"]


@cache
def _driver() -> str:
    """Return buildah's storage driver: `overlay` if it works here, or else `vfs`.

    `vfs` copies all files for each layer.
    """
    command = [*_command(NATIVE, "overlay"), "info"]
    result = subprocess.run(command, capture_output=True, check=False)
    return "vfs" if result.returncode else "overlay"


_BINFMT = Path("/proc/sys/fs/binfmt_misc")


def check_host(architecture: str = NATIVE) -> None:
    """Prepare this machine for building and running images of this architecture.

    Raises BuildError with the command that helps if that is not possible.
    """
    emulated = architecture != NATIVE
    emulator = Path(f"/usr/lib/binfmt.d/qemu-{MACHINES[architecture]}.conf")
    if complaint := needs.complaint(needs.IMAGES):
        raise BuildError(complaint)
    if emulated and (complaint := needs.complaint(needs.EMULATOR, "./dev setup arm64")):
        raise BuildError(complaint)
    if os.geteuid() != 0:
        raise BuildError("only the user root can build images without a daemon; use sudo")
    if emulated and subprocess.run(["arch-test", architecture], capture_output=True).returncode:
        _register(emulator)


def _register(emulator: Path) -> None:
    """Tell the kernel to run foreign programs with QEMU, as systemd does at boot (binfmt.d(5))."""
    if not (_BINFMT / "register").exists():
        subprocess.run(["mount", "-t", "binfmt_misc", "binfmt_misc", _BINFMT], check=True)
    (_BINFMT / "register").write_text(emulator.read_text())
