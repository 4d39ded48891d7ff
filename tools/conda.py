"""Get programs from conda-forge, without installing them on the machine.

python -m tools.conda helm version      # runs one of PROGRAMS
"""

from __future__ import annotations

import asyncio
import os
import shutil
import sys
from collections.abc import Sequence
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import NoReturn

from tools import cache

CHANNEL = "conda-forge"
PROGRAMS = {
    "helm": "kubernetes-helm 4.*",
    "helm 3": "kubernetes-helm 3.*",
    "actionlint": "actionlint 1.*",
    "traefik": "traefik 3.*",
    # An exact version, because a new release of a linter may fail on unchanged code.
    "shellcheck": "shellcheck ==0.11.0",
}


class CondaError(RuntimeError):
    """The packages could not be downloaded."""


def unpack(specs: Sequence[str], work: Path) -> Path:
    """Unpack packages below `work`, and return the folder of their programs."""
    # Import here, because rattler is not installed in the guest.
    import rattler

    async def install() -> None:
        gateway = rattler.Gateway(cache_dir=work / "index")
        system = rattler.VirtualPackage.detect()
        records = await rattler.solve([CHANNEL], specs, gateway=gateway, virtual_packages=system)
        await rattler.install(records, work / "usr", work / "packages", show_progress=False)

    try:
        asyncio.run(install())
    except Exception as error:  # the exceptions of rattler have no other common base
        raise CondaError(f"cannot download {', '.join(specs)} from {CHANNEL}: {error}") from error
    return work / "usr/bin"


def program(name: str) -> Path:
    """Return the path of one of `PROGRAMS`, or of a Python such as `python3.15`.

    The program is downloaded unless it is cached.
    """
    if name.startswith("python"):
        return _python(name.removeprefix("python"))
    spec = PROGRAMS[name]
    name = name.partition(" ")[0]

    def download(folder: Path) -> None:
        # These programs need no other file of their packages.
        with TemporaryDirectory(dir=folder) as work:
            shutil.copy(unpack([spec], Path(work)) / name, folder)

    return cache.entry(f"{name}-{cache.key(spec)}", download) / name


def _python(version: str) -> Path:
    """Return the path of this Python version from conda-forge; download it on the first call.

    This cannot use `cache.entry`, which renames its folder, because Python's files contain the path
    of the folder that they were unpacked in.
    """
    folder = cache.home() / f"python-{version}"
    with cache.lock(cache.home() / ".python.lock"):
        if not (folder / "done").exists():
            shutil.rmtree(folder, ignore_errors=True)
            unpack([f"python {version}.*"], folder)
            (folder / "done").touch()
    return folder / "usr/bin/python"


def run(name: str, arguments: Sequence[str | Path]) -> NoReturn:
    """Replace this process with the program `name`, or exit if it cannot be downloaded."""
    try:
        path = program(name)
    except CondaError as error:
        sys.exit(f"{error}. Check the network, and run the command again.")
    os.execv(path, (path, *arguments))


if __name__ == "__main__":
    run(sys.argv[1], sys.argv[2:])
