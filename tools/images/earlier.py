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
_UNTAGGED_RELEASE = "ddd73656"  # 0.6.0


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


def newest_release() -> str:
    """Return the git tag of the operator's newest release, or the commit of 0.6.0 without a tag."""
    tags = _git("tag", "--list", "operator-*", "--sort=-version:refname")
    return tags.partition("\n")[0] or _UNTAGGED_RELEASE


def _git(*arguments: str) -> str:
    command = ["git", "-C", str(build.ROOT), *arguments]
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout.strip()
