"""Build the images and manifests of an earlier release."""

from __future__ import annotations

import re
import shutil
import subprocess
from functools import partial
from pathlib import Path
from tempfile import TemporaryDirectory

from tools import cache
from tools.images import build

# The images get this tag and not their version, because an earlier commit can have the same version
# as this checkout.
TAG = "earlier"
_RELEASES = build.ROOT / "deploy/installer/releases.txt"


def release(revision: str) -> Path:
    """Return the folder with crds.yaml, install.yaml and the images of a tag or commit."""
    commit = _git("rev-parse", "--verify", f"{revision}^{{commit}}")
    return cache.entry(f"release-{commit}", partial(_make, commit))


def check_out(revision: str, folder: Path) -> None:
    """Write the files of a tag or commit to a folder."""
    with TemporaryDirectory() as name:
        archive = Path(name, "source.tar")
        _git("archive", f"--output={archive}", revision)
        shutil.unpack_archive(archive, folder, filter="data")


def _make(commit: str, folder: Path) -> None:
    with TemporaryDirectory() as name:
        repository = Path(name, "source")
        check_out(commit, repository)
        for image in build.names(repository):
            build.export(image, folder / f"{image}.tar", repository=repository, tag=TAG)
        for manifests in ("crds.yaml", "install.yaml"):
            text = (repository / "deploy" / manifests).read_text()
            (folder / manifests).write_text(with_tag(text))


def with_tag(manifests: str) -> str:
    """Return the manifests with each image renamed to NAME:earlier, the tag of the built images."""
    return re.sub(r"( image: )(?:\S+/)?([\w-]+)[:@]\S+", rf"\1\2:{TAG}", manifests)


def releases() -> dict[str, str]:
    """Return the commit of each release by its version, newest first."""
    return dict(re.findall(r"^([\d.]+) (\w+)$", _RELEASES.read_text(), re.MULTILINE))


def newest_release() -> str:
    """Return the commit of the newest release."""
    return next(iter(releases().values()))


def _git(*arguments: str) -> str:
    command = ["git", "-C", str(build.ROOT), *arguments]
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout.strip()
