"""Print the commands that tag the new versions and push the tags, or run them with --publish.

docs/contributing/release.md describes a release. `./dev nox -s release` runs this program after its checks.
"""

from __future__ import annotations

import argparse
import re
import shlex
import subprocess
import sys
from collections.abc import Iterator, Sequence
from pathlib import Path

import yaml

from tools import program
from tools.publishing.locations import Locations

ROOT = Path(__file__).parents[1]
# The names, registries and tags of the images, which all manifests use.
IMAGES = ROOT / "deploy/components/images/kustomization.yaml"

Command = Sequence[str]


def git(*arguments: str) -> str:
    """Run git and return its output."""
    command = ["git", "-C", str(ROOT), *arguments]
    return subprocess.run(command, check=True, capture_output=True, text=True).stdout.strip()


def versions() -> dict[str, str]:
    """Return the version of each package by the name of its folder."""
    found = {}
    for path in sorted(ROOT.glob("packages/*/src/*/__init__.py")):
        match = re.search(r'^__version__ = "(.+)"$', path.read_text(), re.MULTILINE)
        assert match, f"{path} has no __version__"
        found[path.parents[2].name] = match[1]
    return found


def images() -> dict[str, str]:
    """Return the reference of each image in the manifests, by the name of the image."""
    content = yaml.safe_load(IMAGES.read_text())
    return {image["name"]: f"{image['newName']}:{image['newTag']}" for image in content["images"]}


def problems() -> Iterator[str]:
    """Yield a message for each problem that has to be fixed before a release."""
    if git("status", "--porcelain"):
        yield 'The working tree has changes. Commit them or remove them; "git status" lists them.'
    tags = git("tag").split()
    for package, version in versions().items():
        tag = f"{package}-{version}"
        if tag in tags and git("diff", "--name-only", tag, "--", f"packages/{package}/src"):
            yield f"packages/{package} has changed since {tag}. Increase its __version__."
    operator = versions()["operator"]
    if not (ROOT / "tests/releases" / operator).is_dir():
        yield f'Version {operator} is not recorded. Run "./dev nox -s record-release".'
    yield from Locations.read().problems()
    for reference in images().values():
        if not reference.endswith(f":{operator}"):
            yield f"The image {reference} must have the version of the operator, {operator}."


def commands() -> Iterator[Command]:
    """Yield the commands of a release in order. Each can be repeated after a failure."""
    tags = git("tag").split()
    new = {name: number for name, number in versions().items() if f"{name}-{number}" not in tags}
    for package, version in new.items():
        yield "towncrier", "build", "--yes", "--version", version, "--dir", f"packages/{package}"
    if new:
        title = ", ".join(f"{package} {version}" for package, version in new.items())
        yield "git", "commit", "--all", "--message", f"Release {title}"
    for package, version in new.items():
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
