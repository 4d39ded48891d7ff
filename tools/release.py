"""Print the commands that publish the packages and images, or run them with --publish.

docs/release.md describes a release. `./dev nox -s release` runs this program after its checks.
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
from tools.images.buildah import MACHINES, NATIVE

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
    """Return the reference under which each image is published, by the name of the image."""
    content = yaml.safe_load(IMAGES.read_text())
    return {image["name"]: f"{image['newName']}:{image['newTag']}" for image in content["images"]}


def problems() -> Iterator[str]:
    """Yield what has to be changed before a release."""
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
    for name, reference in images().items():
        if "/" not in reference:
            yield f"The image {name} has no registry. Set newName in {IMAGES.relative_to(ROOT)}."
        if not reference.endswith(f":{operator}"):
            yield f"The image {reference} must have the version of the operator, {operator}."


def commands(archives: Path, dist: Path) -> Iterator[Command]:
    """Yield the commands of a release in order. Each can be repeated after a failure.

    archives: the folder to which `nox -s images` writes. dist: a folder for the wheels.
    """
    tags = git("tag").split()
    new = {name: number for name, number in versions().items() if f"{name}-{number}" not in tags}
    for package, version in new.items():
        yield "towncrier", "build", "--yes", "--version", version, "--dir", f"packages/{package}"
    if new:
        title = ", ".join(f"{package} {version}" for package, version in new.items())
        yield "git", "commit", "--all", "--message", f"Release {title}"
    for package, version in new.items():
        yield "git", "tag", f"{package}-{version}"
    yield "python", "-m", "tools.distributions", str(dist)
    for architecture in MACHINES:
        yield "nox", "-s", "images", "--", "--platform", f"linux/{architecture}"
    yield "nox", "-s", "image-tests", "sbom"
    yield "twine", "upload", "--skip-existing", f"{dist}/*"
    folders = [archives if name == NATIVE else archives / name for name in MACHINES]
    for name, reference in images().items():
        files = [f"oci-archive:{folder / name}.tar" for folder in folders]
        yield "buildah", "manifest", "create", "--amend", reference, *files
        yield "buildah", "manifest", "push", "--all", "--rm", reference, f"docker://{reference}"
    yield (
        "git",
        "push",
        "origin",
        "HEAD",
        *(f"{name}-{number}" for name, number in versions().items()),
    )


def main() -> int:
    """Return the exit status: 1 if something has to be changed before the release."""
    parser = argparse.ArgumentParser(prog="./dev nox -s release --", description=__doc__)
    parser.add_argument("--publish", action="store_true", help="run the commands")
    parser.add_argument("--archives", type=Path, required=True, help=argparse.SUPPRESS)
    parser.add_argument("--dist", type=Path, required=True, help=argparse.SUPPRESS)
    options = parser.parse_args()
    found = list(problems())
    print(*found, sep="\n", file=sys.stderr)
    if found and options.publish:
        return 1
    for command in commands(options.archives, options.dist):
        print(shlex.join(command), flush=True)
        if options.publish:
            subprocess.run(command, cwd=ROOT, check=True)
    return 1 if found else 0


if __name__ == "__main__":
    program.run(main)
