"""Take the oldest siblings that a package allows from the git history.

A sibling is another package of this repository. It never comes from an index, because anyone can
publish under its name until that name is registered.
"""

from __future__ import annotations

import argparse
import shutil
import tomllib
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

from packaging.requirements import Requirement
from packaging.version import Version

from tools import program, release
from tools.images import earlier


def _project(package: str) -> Any:
    path = release.ROOT / "packages" / package / "pyproject.toml"
    return tomllib.loads(path.read_text())["project"]


def oldest_versions(package: str) -> dict[str, Version]:
    """Return the oldest allowed version of each required sibling, by the name of its folder."""
    folders = {_project(folder)["name"]: folder for folder in release.versions()}
    oldest = {}
    for requirement in map(Requirement, _project(package)["dependencies"]):
        if requirement.name not in folders:
            continue
        limits = [it.version for it in requirement.specifier if it.operator in (">=", "==")]
        if len(limits) != 1:
            raise LookupError(f"{package} requires {requirement}. Name one oldest version with >=.")
        oldest[folders[requirement.name]] = Version(limits[0])
    return oldest


def revision_of(package: str, version: Version) -> str:
    """Return the tag or the commit that has released this version of a package."""
    tags = release.git("tag", "--list", f"{package}-[0-9]*").split()
    for revision in (*tags, *earlier.releases().values()):
        released = release.version_at(package, revision)
        if released and Version(released) == version:
            return revision
    raise LookupError(f"No release has {package} {version}. Require a version that exists.")


def main() -> int:
    """Write a folder for each sibling whose oldest allowed version is not the current one."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("package", choices=release.versions())
    parser.add_argument("folder", type=Path)
    options = parser.parse_args()
    for sibling, version in oldest_versions(options.package).items():
        if version != Version(release.versions()[sibling]):
            revision = revision_of(sibling, version)
            print(f"Taking {sibling} {version} from {revision}")
            # The package has links to other files of the repository. The copy follows them.
            with TemporaryDirectory() as repository:
                earlier.check_out(revision, Path(repository))
                shutil.copytree(Path(repository, "packages", sibling), options.folder / sibling)
    return 0


if __name__ == "__main__":
    program.run(main)
