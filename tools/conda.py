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

from tools import cache

CHANNEL = "conda-forge"
# Programs that need no other file of their packages.
PROGRAMS = {"helm": "kubernetes-helm 4.*", "actionlint": "actionlint 1.*"}


class CondaError(RuntimeError):
    """The packages could not be downloaded."""


def unpack(specs: Sequence[str], work: Path) -> Path:
    """Unpack packages below `work`, and return the folder of their programs."""
    import rattler  # the guest does not have it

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
    """Return one of PROGRAMS; download it unless it is cached."""
    spec = PROGRAMS[name]

    def download(folder: Path) -> None:
        with TemporaryDirectory(dir=folder) as work:
            shutil.copy(unpack([spec], Path(work)) / name, folder)

    return cache.entry(f"{name}-{cache.key(spec)}", download) / name


if __name__ == "__main__":
    os.execv(program(sys.argv[1]), sys.argv[1:])
