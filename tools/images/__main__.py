"""Build the images, or only those that are named, and print the paths of their archives."""

from __future__ import annotations

import argparse
import sys

from tools import program
from tools.images import build, sizes
from tools.images.buildah import MACHINES, NATIVE, BuildError


def main() -> int:
    """Build the images that the command line names, and return the exit status."""
    parser = argparse.ArgumentParser(prog="nox -s images --", description=__doc__)
    parser.add_argument("names", nargs="*", metavar="NAME", help=", ".join(build.names()))
    parser.add_argument(
        "--platform",
        choices=[f"linux/{architecture}" for architecture in MACHINES],
        default=f"linux/{NATIVE}",
        help="the default is this machine's",
    )
    parser.add_argument("--sizes", action="store_true", help="also show where the bytes are")
    options = parser.parse_args()
    architecture = options.platform.removeprefix("linux/")
    try:
        names = options.names or build.names()
        archives = [build.copy_for_users(name, architecture) for name in names]
    except BuildError as error:
        print(error, file=sys.stderr)
        return 1
    print(*archives, sep="\n")
    if options.sizes:
        print(*sizes.report(archives), sep="\n")
    return 0


if __name__ == "__main__":
    program.run(main)
