"""Provide the base image: pull it, or build it from Debian's packages if the pull fails."""

from __future__ import annotations

import subprocess
from functools import partial
from pathlib import Path
from tempfile import TemporaryDirectory

from tools import mirrors
from tools.images import buildah
from tools.progress import print_progress

SUITE = "forky"
NAME = f"docker.io/library/debian:{SUITE}-slim"
# The settings of the public image (debuerreotype's `slim` and `docker-apt-speedup`).
_DPKG_OPTIONS = (
    "force-unsafe-io",
    "path-exclude=/usr/share/doc/*",
    "path-include=/usr/share/doc/*/copyright",
    "path-exclude=/usr/share/info/*",
    "path-exclude=/usr/share/locale/*",
    "path-exclude=/usr/share/man/*",
)
# This machine's mirror and its settings do not belong in an image.
_CLEAN = f"""
rm -f "$1/etc/apt/apt.conf.d/99mmdebstrap"
echo "deb {mirrors.DEBIAN} {SUITE} main" >"$1/etc/apt/sources.list"
"""


def provide(architecture: str = buildah.NATIVE) -> None:
    """Make sure that buildah's storage for this architecture contains the base image."""
    if buildah.run("images", "--quiet", "--filter", f"reference={NAME}", architecture=architecture):
        return
    try:
        print_progress(f"downloading {NAME} for {architecture}")
        pull = ("pull", "--quiet", f"--arch={architecture}", NAME)
        buildah.run(*pull, architecture=architecture, silent=True)
    except buildah.BuildError:
        print_progress("cannot download it; making the same image from Debian's packages")
        _make(architecture)


def _make(architecture: str) -> None:
    run = partial(buildah.run, architecture=architecture)
    with TemporaryDirectory() as folder:
        archive = Path(folder, "base.tar")
        _debootstrap(archive, architecture)
        container = run("from", "scratch")
        run("add", "--quiet", container, archive, "/")
        run("config", "--cmd=bash", f"--arch={architecture}", container)
        run("commit", "--quiet", "--rm", "--timestamp=0", container, NAME)


def _debootstrap(archive: Path, architecture: str) -> None:
    command = [
        "mmdebstrap",
        "--quiet",
        "--mode=root",
        "--variant=minbase",
        "--format=tar",
        f"--architectures={architecture}",
        *(f"--aptopt={option}" for option in mirrors.apt_options()),
        *(f"--dpkgopt={option}" for option in _DPKG_OPTIONS),
        f"--customize-hook={_CLEAN}",
        SUITE,
        str(archive),
        mirrors.debian_mirror(),
    ]
    if subprocess.run(command, check=False).returncode:
        raise buildah.BuildError("mmdebstrap failed; see its messages above")
