"""Build the wheels and source archives that a release uploads.

python -m tools.distributions FOLDER

PyPI refuses the tag linux_x86_64, so auditwheel checks each compiled wheel and gives it a manylinux tag.
On other architectures pip compiles the source archive.
"""

from __future__ import annotations

import os
import platform
import subprocess
import sys
from pathlib import Path

from tools import program

ROOT = Path(__file__).parents[1]
# glibc 2.17, the oldest for which there is a tag on both amd64 and arm64.
PLATFORM = f"manylinux_2_17_{platform.machine()}"


def build(package: Path, dist: Path) -> None:
    """Write the files of one package to `dist`."""
    environment = os.environ | {"HATCH_BUILD_HOOK_ENABLE_CUSTOM": "true"}
    subprocess.run(["uv", "build", "-q", "--out-dir", dist, package], env=environment, check=True)
    for wheel in dist.glob("*-linux_*.whl"):
        subprocess.run(["auditwheel", "repair", "--plat", PLATFORM, "-w", dist, wheel], check=True)
        wheel.unlink()


def main() -> int:
    """Build all packages."""
    dist = Path(sys.argv[1])
    for project in sorted(ROOT.glob("packages/*/pyproject.toml")):
        build(project.parent, dist)
    return 0


if __name__ == "__main__":
    program.run(main)
