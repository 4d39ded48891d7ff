"""Build what a tag releases into dist/, or upload it from there."""

from __future__ import annotations

import argparse
import shutil
from dataclasses import asdict

from tools import program, release
from tools.images.buildah import MACHINES
from tools.publishing import uploads
from tools.publishing.locations import ROOT, Locations
from tools.publishing.package import package

DIST = ROOT / "dist"


def main() -> int:
    """Build or upload the release that the command line names, and return the exit status."""
    parser = argparse.ArgumentParser(prog="./dev nox -s package|publish --", description=__doc__)
    parser.add_argument("step", choices=("package", "publish"), help=argparse.SUPPRESS)
    tags = [f"{name}-{version}" for name, version in release.versions().items()]
    parser.add_argument("tag", choices=tags, help="a package and its version in this checkout")
    parser.add_argument("--only", choices=uploads.PARTS, help="upload only this part")
    configured = asdict(Locations.read())
    for name, value in configured.items():
        parser.add_argument(f"--{name}", default=value, help="instead of [tool.publishing]")
    options = parser.parse_args()
    locations = Locations(**{name: getattr(options, name).rstrip("/") for name in configured})
    if problems := locations.problems():
        parser.error(" ".join(problems))
    packaged = DIST / "tag"
    if options.step == "package":
        shutil.rmtree(DIST, ignore_errors=True)
        package(options.tag, DIST, locations, list(MACHINES))
        packaged.write_text(options.tag)
        return 0
    if not packaged.exists() or packaged.read_text() != options.tag:
        parser.error(f'Run "./dev nox -s package -- {options.tag}" first.')
    for name, upload in uploads.PARTS.items():
        if options.only in (None, name) and any(DIST.glob(f"{name}/*")):
            upload(options.tag, DIST, locations)
    return 0


if __name__ == "__main__":
    program.run(main)
