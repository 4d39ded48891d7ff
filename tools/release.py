"""Print the commands that tag the new versions and push the tags, or run them with --publish.

docs/contributing/release.md describes a release. `./dev nox -s release` runs this program after its checks.
"""

from __future__ import annotations

import argparse
import re
import shlex
import subprocess
import sys
import tomllib
from collections.abc import Iterator, Sequence
from pathlib import Path

import yaml

from tools import program
from tools.images import earlier
from tools.publishing.locations import Locations

ROOT = Path(__file__).parents[1]
# The names, registries and tags of the images, which all manifests use.
IMAGES = ROOT / "deploy/components/images/kustomization.yaml"
# The files besides the packages that are released with the operator's version, as patterns for git.
PRODUCT = ("deploy", "charts", "install", ":!*.md", ":!deploy/installer/releases.txt")
# A line that only states a version is not a change. This is a POSIX regular expression for git.
VERSION_LINE = "^(__version__ = |version: |appVersion: | +newTag: | +image: .*/(bluetooth-|uinput))"

Command = Sequence[str]


def git(*arguments: str) -> str:
    """Run git and return its output."""
    command = ["git", "-C", str(ROOT), *arguments]
    return subprocess.run(command, check=True, capture_output=True, text=True).stdout.strip()


def versions() -> dict[str, str]:
    """Return the version of each package by the name of its folder."""
    paths = sorted(ROOT.glob("packages/*/src/*/__init__.py"))
    return {path.parents[2].name: _version_in(path.read_text()) for path in paths}


def last_release(package: str) -> str:
    """Return the newest tag of a package or, if it has none, the commit of the newest release."""
    tags = git("tag", "--list", f"{package}-[0-9]*", "--sort=-version:refname").split()
    return tags[0] if tags else earlier.newest_release()


def released_version(package: str) -> str | None:
    """Return the version in the last release of a package, or None if the package is new."""
    return version_at(package, last_release(package))


def version_at(package: str, revision: str) -> str | None:
    """Return the version of a package in a tag or commit, or None if that lacks the package."""
    for path in git("ls-tree", "-r", "--name-only", revision, f"packages/{package}/src").split():
        if Path(path).match("src/*/__init__.py"):
            return _version_in(git("show", f"{revision}:{path}"))
    return None


def _version_in(source: str) -> str:
    match = re.search(r'^__version__ = "(.+)"$', source, re.MULTILINE)
    assert match, "The __init__.py of a package has no __version__."
    return match[1]


def has_changed(package: str) -> bool:
    """Return whether anything but the version differs from the last release of a package."""
    revision = last_release(package)
    if package != "operator":
        return _package_differs(package, revision)
    # The images contain code of every package.
    return _files_differ(revision, *PRODUCT) or any(
        _package_differs(name, revision) for name in versions()
    )


def _package_differs(package: str, revision: str) -> bool:
    folder = f"packages/{package}"
    if _files_differ(revision, f"{folder}/src", f"{folder}/hatch_build.py"):
        return True
    before = tomllib.loads(git("show", f"{revision}:{folder}/pyproject.toml"))
    now = tomllib.loads((ROOT / folder / "pyproject.toml").read_text())
    return bool(before["project"] != now["project"])


def _files_differ(revision: str, *paths: str) -> bool:
    return bool(git("diff", f"--ignore-matching-lines={VERSION_LINE}", revision, "--", *paths))


def images() -> dict[str, str]:
    """Return the reference of each image in the manifests, by the name of the image."""
    content = yaml.safe_load(IMAGES.read_text())
    return {image["name"]: f"{image['newName']}:{image['newTag']}" for image in content["images"]}


def problems() -> Iterator[str]:
    """Yield a message for each problem that has to be fixed before a release."""
    if git("status", "--porcelain"):
        yield 'The working tree has changes. Commit them or remove them; "git status" lists them.'
    for package, version in versions().items():
        released = released_version(package)
        is_changed = has_changed(package)
        if is_changed and version == released:
            yield f"packages/{package} has changed since {released}. Increase its __version__."
        if not is_changed and version != released:
            yield f"packages/{package} has not changed. Set its __version__ back to {released}."
    operator = versions()["operator"]
    if not (ROOT / "tests/releases" / operator).is_dir():
        yield f'Version {operator} is not recorded. Run "./dev nox -s record-release".'
    yield from Locations.read().problems()
    for reference in images().values():
        if not reference.endswith(f":{operator}"):
            yield f"The image {reference} must have the version of the operator, {operator}."


def commands() -> Iterator[Command]:
    """Yield the commands of a release in order. Each can be repeated after a failure."""
    new = {name: number for name, number in versions().items() if number != released_version(name)}
    for package, version in new.items():
        yield "towncrier", "build", "--yes", "--version", version, "--dir", f"packages/{package}"
    if new:
        title = ", ".join(f"{package} {version}" for package, version in new.items())
        yield "git", "commit", "--all", "--message", f"Release {title}"
    # An unchanged package that has never been published gets a tag too, because others require it.
    tags = git("tag").split()
    for package, version in versions().items():
        if f"{package}-{version}" not in tags:
            yield "git", "tag", f"{package}-{version}"
    yield "git", "push", "origin", "HEAD"
    # GitHub starts no workflow for a push of more than three tags.
    for package, version in versions().items():
        yield "git", "push", "origin", f"{package}-{version}"


def main() -> int:
    """Print or run the commands of a release. Return 1 if a problem has to be fixed first."""
    parser = argparse.ArgumentParser(prog="./dev nox -s release --", description=__doc__)
    parser.add_argument("--publish", action="store_true", help="run the commands")
    options = parser.parse_args()
    found = list(problems())
    print(*found, sep="\n", file=sys.stderr)
    if found and options.publish:
        return 1
    for command in commands():
        print(shlex.join(command), flush=True)
        if options.publish:
            subprocess.run(command, cwd=ROOT, check=True)
    return 1 if found else 0


if __name__ == "__main__":
    program.run(main)
