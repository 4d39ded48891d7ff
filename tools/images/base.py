"""Provide the base image: pull it, or build it from Debian's packages if the pull fails."""

from __future__ import annotations

import re
import subprocess
from functools import partial
from pathlib import Path
from tempfile import TemporaryDirectory

from tools import cache, mirrors
from tools.images import buildah
from tools.progress import print_progress

# The Debian release of this checkout's images, and that of the releases up to 0.4.0.
STABLE = "trixie"
TESTING = "forky"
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
_CLEAN = """
rm -f "$1/etc/apt/apt.conf.d/99mmdebstrap"
echo "deb {mirror} {suite} main" >"$1/etc/apt/sources.list"
"""


def name(suite: str) -> str:
    """Return the complete name of the base image for this Debian release."""
    return f"docker.io/library/debian:{suite}-slim"


def suite_of(recipe: Path) -> str:
    """Return the Debian release from which a Containerfile starts."""
    match = re.search(r"debian:(\w+)-slim", recipe.read_text())
    if not match:
        raise buildah.BuildError(f"{recipe} does not start from an image debian:RELEASE-slim")
    return match[1]


def provide(suite: str, architecture: str = buildah.NATIVE) -> None:
    """Make sure that buildah's storage for this architecture contains the base image."""
    with cache.lock(cache.home() / f".base-{suite}-{architecture}.lock"):
        _provide(suite, architecture)


def _provide(suite: str, architecture: str) -> None:
    image = name(suite)
    if buildah.run("images", "--quiet", f"--filter=reference={image}", architecture=architecture):
        return
    try:
        print_progress(f"downloading {image} for {architecture}")
        pull = ("pull", "--quiet", f"--arch={architecture}", image)
        buildah.run(*pull, architecture=architecture, silent=True)
    except buildah.BuildError:
        print_progress("cannot download it; making the same image from Debian's packages")
        _make(suite, architecture)


def _make(suite: str, architecture: str) -> None:
    run = partial(buildah.run, architecture=architecture)
    with TemporaryDirectory() as folder:
        archive = Path(folder, "base.tar")
        _debootstrap(archive, suite, architecture)
        container = run("from", "scratch")
        run("add", "--quiet", container, archive, "/")
        run("config", "--cmd=bash", f"--arch={architecture}", container)
        run("commit", "--quiet", "--rm", "--timestamp=0", container, name(suite))


def _debootstrap(archive: Path, suite: str, architecture: str) -> None:
    command = [
        "mmdebstrap",
        "--quiet",
        "--mode=root",
        "--variant=minbase",
        "--format=tar",
        f"--architectures={architecture}",
        *(f"--aptopt={option}" for option in mirrors.apt_options()),
        *(f"--dpkgopt={option}" for option in _DPKG_OPTIONS),
        f"--customize-hook={_CLEAN.format(mirror=mirrors.DEBIAN, suite=suite)}",
        suite,
        str(archive),
        mirrors.debian_mirror(),
    ]
    if subprocess.run(command, check=False).returncode:
        raise buildah.BuildError("mmdebstrap failed; see its messages above")
