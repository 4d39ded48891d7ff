"""Build the source archive and the wheels of a package."""

from __future__ import annotations

import os
import subprocess
from collections.abc import Iterable
from pathlib import Path

from tools.images.buildah import MACHINES, NATIVE


def build(package: Path, folder: Path, architectures: Iterable[str]) -> None:
    """Build the source archive and the wheels of a package into `folder`.

    A package with compiled code gets a wheel for each architecture.
    """
    command = ["uv", "build", "--quiet", "--no-create-gitignore", f"--out-dir={folder}"]
    subprocess.run([*command, "--sdist", package], check=True)
    (source,) = folder.glob("*.tar.gz")
    for architecture in architectures:
        subprocess.run([*command, "--wheel", source], env=_environment(architecture), check=True)
        for wheel in folder.glob("*-linux_*.whl"):
            # PyPI refuses the tag linux_x86_64, so auditwheel replaces it. Its option --plat is not
            # used, because that accepts only this machine's architecture.
            subprocess.run(["auditwheel", "repair", "-w", folder, wheel], check=True)
            wheel.unlink()


def _environment(architecture: str) -> dict[str, str]:
    """Return the environment that makes packages/uinputrelay/hatch_build.py compile its C code.

    For a foreign architecture, the environment selects a cross compiler.
    """
    machine = MACHINES[architecture]
    cross = {"CC": f"{machine}-linux-gnu-gcc", "_PYTHON_HOST_PLATFORM": f"linux-{machine}"}
    required = {"HATCH_BUILD_HOOK_ENABLE_CUSTOM": "true"}
    return {**os.environ, **required, **({} if architecture == NATIVE else cross)}
