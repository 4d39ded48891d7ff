"""Build everything that a git tag releases. This needs no credentials.

The result contains one folder for each entry of `uploads.PARTS` that the tag needs.
"""

from __future__ import annotations

import json
import os
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Sequence
from pathlib import Path

from tools import manual
from tools.images import build, sbom
from tools.publishing import krew, manifests, wheels
from tools.publishing.locations import ROOT, Locations


def package(tag: str, dist: Path, locations: Locations, architectures: Sequence[str]) -> None:
    """Build the files of the release `tag` into the folder `dist`, which must not exist yet."""
    name, _, version = tag.rpartition("-")
    (dist / "files").mkdir(parents=True)
    with tempfile.TemporaryDirectory() as folder:
        wheels.build(for_index(tag, Path(folder), locations), dist / "wheels", architectures)
    subprocess.run(["twine", "check", "--strict", *(dist / "wheels").iterdir()], check=True)
    if name == krew.PROGRAM:
        (wheel,) = dist.glob("wheels/*.whl")
        krew.build(wheel, version, dist / "files", locations)
    if name == "operator":
        product(dist, locations, architectures)
        for architecture in architectures:
            for image in build.names():
                target = dist / f"files/{image}-{architecture}.cdx.json"
                shutil.copy(sbom.write(image, architecture), target)
        _manual(dist / "manual", locations)


def for_index(tag: str, folder: Path, locations: Locations) -> Path:
    """Copy the tag's package to `folder` for PyPI, and return `folder`.

    The links in the copied README, and the project's URLs, lead to the public repository.
    """
    source = Path("packages", tag.rpartition("-")[0])
    shutil.copytree(ROOT / source, folder, dirs_exist_ok=True)
    # Hatch leaves out the files that .gitignore lists.
    shutil.copy(ROOT / ".gitignore", folder)
    text = manual.with_absolute_links(source / "README.md", f"{locations.repository}/blob/{tag}")
    (folder / "README.md").write_text(text)
    urls = {
        "Source": f"{locations.repository}/tree/{tag}/{source}",
        "Documentation": locations.manual,
        "Changelog": f"{locations.repository}/blob/{tag}/{source}/CHANGELOG.md",
        "Issues": f"{locations.repository}/issues",
    }
    lines = (f"{name} = {json.dumps(url)}\n" for name, url in urls.items() if url)
    with (folder / "pyproject.toml").open("a") as project:
        project.writelines(("\n[project.urls]\n", *lines))
    return folder


def product(dist: Path, locations: Locations, architectures: Sequence[str]) -> None:
    """Write what a cluster needs: the images, the manifests and the chart."""
    for image in build.names():
        (dist / "images" / image).mkdir(parents=True)
        for architecture in architectures:
            target = dist / f"images/{image}/{architecture}.tar"
            shutil.copy(build.archive(image, architecture), target)
    (dist / "files").mkdir(exist_ok=True)
    manifests.build(dist / "files", locations)


def _manual(folder: Path, locations: Locations) -> None:
    source = folder.with_name("manual-source")
    subprocess.run([sys.executable, "-m", manual.__name__, source], check=True)
    environment = os.environ | {"MANUAL_URL": locations.manual}
    subprocess.run(["zensical", "build", "--strict"], cwd=source, env=environment, check=True)
    shutil.move(source / "site", folder)
    shutil.rmtree(source)
