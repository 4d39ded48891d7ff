"""Build the User-Mode Linux kernel from Debian's source package, once, into the cache.

Debian's own package user-mode-linux lacks Bluetooth, evdev, uinput and uhid. Modules for it would
only load as long as that package and the source package have the same version.
"""

from __future__ import annotations

import os
import shutil
import subprocess
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import IO

from harness.vm import cpio, kernel, root
from harness.vm.recipe import HERE, TESTING
from tools import cache, mirrors, needs
from tools.progress import Progress

OPTIONS = HERE / "uml_kernel.config"
# The kernel of Debian 13 cannot catch system calls with seccomp, which makes this kernel fast.
_SUITE = TESTING
# Seconds between two lines of progress.
_INTERVAL = 30.0


@dataclass(frozen=True)
class Kernel:
    """A built kernel: the folder with the program `linux`, and its modules in lib/modules."""

    path: Path

    @property
    def program(self) -> Path:
        return self.path / "linux"

    def initramfs(self, rootfs: root.Root) -> bytes:
        """Return a cpio archive with a shell and the modules that guest/init copies to the root."""
        files = {"bin/busybox": cpio.file(kernel.busybox(rootfs.tree), 0o755)}
        # This kernel needs no module to mount its root.
        files["modules.order"] = cpio.file(b"")
        for path in sorted((self.path / "lib/modules").rglob("*")):
            if path.is_file():
                files[str(path.relative_to(self.path))] = cpio.file(path.read_bytes())
        return cpio.archive(files)


def build() -> Kernel:
    """Return the kernel, and build it first if it is not cached. Raises root.BuildError."""
    if complaint := needs.complaint(needs.UML):
        raise root.UnavailableError(complaint)
    key = cache.key(_SUITE, *wanted_options(OPTIONS.read_text()))
    return Kernel(cache.entry(f"uml-{key}", _build))


def wanted_options(text: str) -> list[str]:
    """Return the lines of a kernel configuration that set an option."""
    return [line for line in text.splitlines() if line.startswith("CONFIG_")]


def _build(folder: Path) -> None:
    log_path = cache.home() / "uml-build.log"
    source = folder / "source"
    with (
        log_path.open("w") as log,
        Progress("building the User-Mode Linux kernel", interval=_INTERVAL) as progress,
    ):
        try:
            progress.detail = "downloading Debian's source package"
            _download(source, log)
            progress.detail = f"compiling, which can take a quarter of an hour (log: {log_path})"
            _compile(source, folder, log)
        except subprocess.CalledProcessError as error:
            tail = log_path.read_text(errors="replace").splitlines()[-15:]
            lines = [f"{error.cmd[0]} could not build the kernel:", *tail, f"log: {log_path}"]
            raise root.BuildError("\n".join(lines)) from error
    shutil.rmtree(source)


def _download(source: Path, log: IO[str]) -> None:
    """Unpack the kernel's source. mmdebstrap checks the signatures with the host's keyring."""
    package = source / "package"
    source.mkdir()
    options = [f"--aptopt={line}" for line in mirrors.apt_options()]
    only_unpack = ("--variant=extract", "--include=linux-source")
    _run(["mmdebstrap", *only_unpack, *options, _SUITE, package, mirrors.debian_mirror()], log)
    archives = package.glob("usr/src/linux-source-*.tar.*")
    _run(["tar", "--extract", "--strip-components=1", "-C", source, "--file", *archives], log)


def _compile(source: Path, result: Path, log: IO[str]) -> None:
    make = ("make", f"--directory={source}", f"--jobs={os.cpu_count() or 1}", "ARCH=um")
    _run([*make, f"KCONFIG_ALLCONFIG={OPTIONS}", "allnoconfig"], log)
    # Kconfig silently drops an option that was renamed, or whose dependencies have changed.
    accepted = wanted_options((source / ".config").read_text())
    if lost := [line for line in wanted_options(OPTIONS.read_text()) if line not in accepted]:
        raise root.BuildError(
            f"Debian's kernel source does not accept {', '.join(lost)}. Correct {OPTIONS}."
        )
    _run([*make, "linux", "modules"], log)
    _run([*make, f"INSTALL_MOD_PATH={result}", "modules_install"], log)
    shutil.copy(source / "linux", result)
    for link in result.glob("lib/modules/*/build"):
        link.unlink()


def _run(command: Sequence[str | Path], log: IO[str]) -> None:
    # depmod is in sbin.
    environment = os.environ | {"PATH": f"{os.environ.get('PATH', '')}:/usr/sbin:/sbin"}
    subprocess.run(
        command, env=environment, stdin=subprocess.DEVNULL, stdout=log, stderr=log, check=True
    )
