"""Build the guests' root file systems and cache them under the hash of their recipe.

Each root file system is a folder in the cache with `tree/` (the files), `root.img` (the same files
as an ext4 image), `vmlinuz`, `initramfs` and `build.log`. The folder is built under another name
and renamed at the end, so that an existing folder is always complete.
"""

from __future__ import annotations

import fcntl
import os
import re
import shutil
import subprocess
import time
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import IO

from harness.vm import btvirt, kernel
from harness.vm.recipe import HERE, RECIPES, STABLE, Recipe
from tools import mirrors, needs
from tools.progress import print_progress


class BuildError(Exception):
    """A root file system could not be built. The message names the step and the log."""


class UnavailableError(BuildError):
    """This machine cannot build or boot a guest. The message says what to install."""


@dataclass(frozen=True)
class Root:
    """A root file system in the cache, with its kernel."""

    name: str
    recipe: Recipe
    path: Path

    @property
    def tree(self) -> Path:
        return self.path / "tree"

    @property
    def image(self) -> Path:
        return self.path / "root.img"

    @property
    def vmlinuz(self) -> Path:
        return self.path / "vmlinuz"

    @property
    def initramfs(self) -> Path:
        return self.path / "initramfs"


def cache() -> Path:
    """Return the cache folder of this repository."""
    base = os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache"
    return Path(base) / "bluetooth.liken.sh"


def build(name: str = STABLE) -> Root:
    """Return the root file system with that recipe; build it if it is not cached.

    Raises BuildError with the failed step, the end of the log, and the path of the log.
    """
    recipe = RECIPES[name]
    root = Root(name, recipe, cache() / f"root-{name}-{recipe.key()}")
    if root.path.exists() and needs.QEMU.exists():
        return root
    if recipe.kernel_of:
        build(recipe.kernel_of)
    cache().mkdir(parents=True, exist_ok=True)
    _check_host()
    with _build_lock():
        if not root.path.exists():
            _build(root)
    return root


def on_host(tree: Path, name: str) -> list[str]:
    """Return the command that runs a program of a tree on the host, with the tree's libraries."""
    libraries = tree / "usr/lib/x86_64-linux-gnu"
    loader = libraries / "ld-linux-x86-64.so.2"
    return [str(loader), "--library-path", str(libraries), str(tree / "usr/bin" / name)]


@contextmanager
def _build_lock() -> Iterator[None]:
    """Let only one process at a time build a root file system."""
    with (cache() / "root.lock").open("w") as lock:
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            print_progress("waiting for another process that is building a root file system")
            fcntl.flock(lock, fcntl.LOCK_EX)
        yield


def _build(root: Root) -> None:
    # This process holds the lock, so any such folder was left by a build that was killed.
    for stale in cache().glob("building-*"):
        shutil.rmtree(stale)
    work = Root(root.name, root.recipe, cache() / f"building-{root.path.name}")
    work.path.mkdir()
    started = time.monotonic()
    print_progress(
        f"building the root file system {root.name} in about two minutes (log: {work.path}/build.log)"
    )
    with (work.path / "build.log").open("w") as log:
        for title, step in _STEPS:
            print_progress(f"{root.name}: {title}")
            try:
                step(work, log)
            except (OSError, subprocess.CalledProcessError) as error:
                raise _failure(work, title, error) from error
    work.path.rename(root.path)
    print_progress(f"{root.name}: finished in {time.monotonic() - started:.0f} s")


def _failure(work: Root, title: str, error: Exception) -> BuildError:
    log = cache() / f"failed-{work.path.name.removeprefix('building-')}.log"
    shutil.copy(work.path / "build.log", log)
    text = log.read_text(errors="replace")
    hints = [hint for message, hint in _HINTS.items() if message in text]
    tail = text.splitlines()[-15:]
    lines = [
        f"cannot build the root file system {work.name}; failed step: {title}",
        str(error),
        *tail,
        *hints,
    ]
    return BuildError("\n".join([*lines, f"complete log: {log}"]))


# Message in a build log -> what the user can do.
_HINTS = {
    "NO_PUBKEY": "hint: install a newer debian-archive-keyring on this machine;"
    " version 2023.3 has the keys of bookworm, which also sign the later releases",
    "is expired": "hint: the mirror's release files are out of date. If that is intended, set"
    ' Acquire::Check-Valid-Until "false"; in the configuration of apt',
    "No space left": "hint: the build needs 3 GB in the cache folder",
}


def _check_host() -> None:
    if obstacle := needs.why_no_guest():
        raise UnavailableError(obstacle)
    if complaint := needs.complaint(needs.MACHINE):
        raise UnavailableError(complaint)
    if os.geteuid() != 0:
        raise UnavailableError("only the user root can build a root file system; use sudo")


def _debian(work: Root, log: IO[str]) -> None:
    """Install the Debian packages. mmdebstrap checks all signatures with the host's keyring."""
    options = [f"--aptopt={line}" for line in mirrors.apt_options()]
    if any("Check-Valid-Until" in option for option in options):
        print_progress(
            "note: this build accepts expired release files, as apt does on this machine"
        )
    _run(
        [
            "mmdebstrap",
            "--mode=root",
            "--variant=apt",
            *options,
            '--aptopt=Apt::Install-Recommends "false"',
            "--dpkgopt=force-unsafe-io",
            *(f"--dpkgopt=path-exclude={path}" for path in _EXCLUDED),
            f"--include={','.join(work.recipe.packages)}",
            work.recipe.suite,
            str(work.tree),
            mirrors.debian_mirror(),
        ],
        log,
        # The lab builds its own initramfs; Debian's would take a minute.
        environment={"INITRD": "No"},
        watch=re.compile(r"^I: (running|downloading|extracting|installing|cleaning).*"),
    )


# Without documentation and translations, unpacking takes a third less time.
_EXCLUDED = (
    "/usr/share/doc/*",
    "/usr/share/info/*",
    "/usr/share/locale/*",
    "/usr/share/man/*",
)


def _python(work: Root, log: IO[str]) -> None:
    """Install the Python packages into /opt/venv."""
    if not work.recipe.requirements:
        return
    shutil.copy(HERE / work.recipe.requirements, work.tree / "tmp/requirements.txt")
    environment = mirrors.pip_environment()
    with _host_network_settings(work.tree) as certificates:
        _chroot(
            work,
            log,
            "python3 -m venv /opt/venv\n"
            "/opt/venv/bin/pip install --no-cache-dir --progress-bar=off"
            " --disable-pip-version-check --no-deps -r /tmp/requirements.txt\n"
            "/opt/venv/bin/pip check",
            {**environment, **certificates},
            re.compile(r"^(Building|Installing) .*"),
        )


@contextmanager
def _host_network_settings(tree: Path) -> Iterator[dict[str, str]]:
    """Copy the host's resolver and certificates into the tree while pip runs.

    Yields the environment variables that name the certificates.
    """
    resolver = tree / "etc/resolv.conf"
    resolver.unlink(missing_ok=True)
    shutil.copy("/etc/resolv.conf", resolver)
    environment = {}
    bundle = tree / "tmp/ca.crt"
    if mirrors.CA_BUNDLE.exists():
        shutil.copy(mirrors.CA_BUNDLE, bundle)
        names = ("PIP_CERT", "SSL_CERT_FILE", "REQUESTS_CA_BUNDLE")
        environment = dict.fromkeys(names, "/tmp/ca.crt")
    try:
        yield environment
    finally:
        resolver.write_text("")
        bundle.unlink(missing_ok=True)
        (tree / "tmp/requirements.txt").unlink(missing_ok=True)


def _btvirt(work: Root, log: IO[str]) -> None:
    if work.recipe.btvirt_source:
        btvirt.unpack_source(work.recipe.btvirt_source, work.tree / btvirt.FOLDER, log)
        _chroot(work, log, btvirt.COMPILE)


def _steps(work: Root, log: IO[str]) -> None:
    for step in work.recipe.steps:
        _chroot(work, log, step)
    # mmdebstrap leaves the host's apt settings in the tree, where they do not belong.
    (work.tree / "etc/apt/apt.conf.d/99mmdebstrap").unlink(missing_ok=True)


def _kernel(work: Root, log: IO[str]) -> None:
    """Copy the kernel, and build the initramfs that mounts the root file system."""
    source = work.tree
    if work.recipe.kernel_of:
        source = build(work.recipe.kernel_of).tree
        modules = kernel.modules_folder(source)
        shutil.copytree(modules, work.tree / modules.relative_to(source), symlinks=True)
    shutil.copy(kernel.vmlinuz(source), work.vmlinuz)
    busybox = kernel.busybox(source)
    work.initramfs.write_bytes(kernel.initramfs(source, work.recipe.initramfs, busybox))
    log.write(f"kernel {work.vmlinuz}, initramfs {work.initramfs.stat().st_size} bytes\n")


def _image(work: Root, log: IO[str]) -> None:
    """Write the tree to an ext4 image. Under TCG a disk is several times faster than 9p."""
    used = subprocess.run(["du", "-sm", work.tree], capture_output=True, text=True, check=True)
    megabytes = int(used.stdout.split()[0])
    _run(
        [
            "mke2fs",
            *("-q", "-t", "ext4", "-O", "^has_journal", "-m", "0", "-b", "4096"),
            *("-d", str(work.tree)),
            str(work.image),
            f"{megabytes * 115 // 100 + 64}M",
        ],
        log,
    )


_STEPS = (
    ("Debian packages (about a minute on an idle machine)", _debian),
    ("Python packages (about half a minute)", _python),
    ("the emulator of radios", _btvirt),
    ("last steps", _steps),
    ("kernel and initramfs", _kernel),
    ("disk image", _image),
)


def _chroot(
    work: Root,
    log: IO[str],
    script: str,
    extra: dict[str, str] | None = None,
    watch: re.Pattern[str] | None = None,
) -> None:
    path = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
    environment = {"PATH": path, "HOME": "/root", "LANG": "C.UTF-8", **(extra or {})}
    _run(["chroot", str(work.tree), "sh", "-ec", script], log, environment, watch)


def _run(
    command: Sequence[str],
    log: IO[str],
    environment: dict[str, str] | None = None,
    watch: re.Pattern[str] | None = None,
) -> None:
    """Run a command with its output in the log. Print the lines that match `watch` as progress."""
    path = f"{os.environ.get('PATH', '')}:/usr/sbin:/sbin"
    with subprocess.Popen(
        command,
        env={**os.environ, "PATH": path, **(environment or {})},
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        stdin=subprocess.DEVNULL,
        text=True,
        errors="replace",
    ) as process:
        assert process.stdout
        for line in process.stdout:
            log.write(line)
            log.flush()
            if watch and watch.match(line):
                print_progress(f"  {line.strip()[:100]}")
    if process.returncode:
        raise subprocess.CalledProcessError(process.returncode, command[0])
