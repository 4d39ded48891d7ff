"""Get missing programs from Debian's or Ubuntu's packages, by installing or unpacking them."""

from __future__ import annotations

import os
import re
import shlex
import shutil
import sysconfig
from collections.abc import Iterable, Sequence
from pathlib import Path
from tempfile import TemporaryDirectory

from tools import cache, needs
from tools.needs import Need

from .steps import attempt, capture, fail, log, run

_INSTALL = ("install", "--yes", "--no-install-recommends")


def root_prefix() -> list[str] | None:
    """Return the command prefix that runs a program as root, or None if that needs a password."""
    if os.geteuid() == 0:
        return []
    has_sudo = shutil.which("sudo") and capture(["sudo", "-n", "true"]).returncode == 0
    return ["sudo", "-n"] if has_sudo else None


def install(wanted: Iterable[Need]) -> None:
    """Install the missing packages with apt. If sudo needs a password, exit with the command."""
    missing = _missing(wanted)
    if not missing:
        return
    prefix = root_prefix()
    if prefix is None:
        names = " ".join(_known(need) or need.candidates[0] for need in missing)
        fail(f"packages are missing; run: sudo apt-get update && sudo apt-get install {names}")
    _update([*prefix, "apt-get"])
    packages = [_package(need) for need in missing]
    run(f"installing {' '.join(packages)}", [*prefix, "apt-get", *_INSTALL, *packages])
    for need, package in zip(missing, packages, strict=True):
        if not need.exists():
            fail(_has_moved(need, package))


def _update(apt_get: Sequence[str]) -> None:
    """Download the package lists, and print apt's errors without exiting.

    `apt-get update` fails if any source fails, such as a vendor's repository whose key has expired.
    It still updates the other sources, and `_package` exits if they lack what is needed.
    """
    done = attempt("updating the package lists", [*apt_get, "update"])
    for line in done.stdout.splitlines():
        if line.startswith("E: "):
            log(f"going on despite this error of apt: {line.removeprefix('E: ')}")


def programs() -> Path:
    """Return the folder, meant for PATH, with the scripts that start the unpacked programs."""
    return cache.home() / "bin"


def unpack(wanted: Iterable[Need]) -> None:
    """Unpack each missing program into the cache, with the libraries that this machine lacks.

    A script in `programs()` starts the program.
    """
    missing = _missing(need for need in wanted if not (programs() / need.name).exists())
    if not missing:
        return
    programs().mkdir(exist_ok=True)
    with TemporaryDirectory() as state:
        # With its own package lists, apt needs neither root nor an `apt-get update` by the user.
        Path(state, "partial").mkdir()
        options = [f"-oDir::State::lists={state}", f"-oDir::Cache={state}", "-oDebug::NoLocking=1"]
        _update(["apt-get", *options])
        for need in missing:
            _unpack(need, options)


def _unpack(need: Need, options: Sequence[str]) -> None:
    package = _package(need, options)

    def extract(tree: Path) -> None:
        with TemporaryDirectory() as debs:
            Path(debs, "partial").mkdir()
            download = ["apt-get", *options, f"-oDir::Cache::archives={debs}", *_INSTALL]
            run(f"downloading {need.name}", [*download, "--download-only", "--reinstall", package])
            script = 'for deb in "$1"/*.deb; do dpkg-deb --extract "$deb" "$2"; done'
            run(f"unpacking {need.name}", ["sh", "-ec", script, "sh", debs, str(tree)])
        if not shutil.which(need.name, path=f"{tree}/usr/bin:{tree}/bin"):
            fail(_has_moved(need, package))

    tree = cache.entry(f"unpacked-{need.name}", extract)
    program = shutil.which(need.name, path=f"{tree}/usr/bin:{tree}/bin")
    machine = sysconfig.get_config_var("MULTIARCH")
    libraries = shlex.quote(f"{tree}/usr/lib/{machine}:{tree}/lib/{machine}")
    starter = programs() / need.name
    command = f'LD_LIBRARY_PATH={libraries} exec {shlex.quote(str(program))} "$@"'
    starter.write_text(f"#!/bin/sh\n{command}\n")
    starter.chmod(0o755)


def _missing(wanted: Iterable[Need]) -> list[Need]:
    missing = needs.missing(wanted)
    if missing and not shutil.which("apt-get"):
        names = ", ".join(need.name for need in missing)
        fail(f"this machine lacks {names}; install them with its package manager, as it has no apt")
    return missing


def _known(need: Need, options: Sequence[str] = ()) -> str | None:
    """Return the first of the need's packages that apt can install."""
    for package in need.candidates:
        policy = capture(["apt-cache", *options, "policy", package]).stdout
        # Match the exact name. apt treats an unknown name as a pattern, and lists other packages.
        if re.search(rf"^{re.escape(package)}:\n.*\n +Candidate: \d", policy, re.MULTILINE):
            return package
    return None


def _package(need: Need, options: Sequence[str] = ()) -> str:
    return _known(need, options) or fail(
        f"apt has no package {' or '.join(need.candidates)}; check its sources and the network,"
        f" or install {need.name} in another way"
    )


def _has_moved(need: Need, package: str) -> str:
    return (
        f"the package {package} does not have {need.name};"
        f" install the one that `apt-file search {need.name}` names"
    )
