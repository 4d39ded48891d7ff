"""Upload the folders that `package` has filled. Each part can be repeated after a failure."""

from __future__ import annotations

import os
import subprocess
from collections.abc import Callable
from pathlib import Path
from uuid import uuid4

from tools import conda
from tools.images import buildah
from tools.publishing.locations import Locations


def images(tag: str, dist: Path, locations: Locations) -> None:
    """Push each image with all its architectures, and then the chart that names them."""
    helm = conda.program("helm")
    version = tag.rpartition("-")[2]
    if password := os.environ.get("REGISTRY_PASSWORD"):
        login = ("login", f"--username={os.environ['REGISTRY_USER']}", "--password-stdin")
        host = locations.registry.partition("/")[0]
        subprocess.run(
            ["buildah", *login, *_tls(locations), host], input=password, text=True, check=True
        )
        subprocess.run(
            [helm, "registry", *login, *_plain(locations), host],
            input=password,
            text=True,
            check=True,
        )
    for folder in sorted(dist.glob("images/*")):
        name = f"localhost/{uuid4().hex}"
        archives = (f"oci-archive:{file}" for file in sorted(folder.iterdir()))
        buildah.run("manifest", "create", name, *archives)
        target = f"docker://{locations.registry}/{folder.name}:{version}"
        buildah.run("manifest", "push", "--quiet", "--all", "--rm", *_tls(locations), name, target)
    (chart,) = dist.glob("files/*.tgz")
    _run(helm, "push", *_plain(locations), chart, f"oci://{locations.registry}/charts")


def wheels(_tag: str, dist: Path, _locations: Locations) -> None:
    """Upload the wheels to PyPI, which trusts the workflow and needs no stored token."""
    check = "--check-url=https://pypi.org/simple"
    _run("uv", "publish", "--trusted-publishing=always", check, *(dist / "wheels").iterdir())


def files(tag: str, dist: Path, locations: Locations) -> None:
    """Attach the manifests, the bills of materials and the krew plugin to a GitHub release."""
    where = (f"--repo={locations.repository}", tag)
    if subprocess.run(["gh", "release", "view", *where], capture_output=True).returncode:
        _run("gh", "release", "create", "--verify-tag", "--notes=", *where)
    _run("gh", "release", "upload", "--clobber", *where, *(dist / "files").iterdir())


def manual(_tag: str, dist: Path, _locations: Locations) -> None:
    """Publish the built manual by replacing the branch gh-pages."""
    _run("gh", "auth", "setup-git")
    _run("ghp-import", "--no-jekyll", "--no-history", "--push", "--force", dist / "manual")


# The parts are uploaded in this order, so that nothing names an image that is not there yet.
PARTS: dict[str, Callable[[str, Path, Locations], None]] = {
    part.__name__: part for part in (images, wheels, files, manual)
}


def _tls(locations: Locations) -> list[str]:
    return ["--tls-verify=false"] if locations.is_local else []


def _plain(locations: Locations) -> list[str]:
    return ["--plain-http"] if locations.is_local else []


def _run(*command: str | Path) -> None:
    subprocess.run(command, check=True)
