"""Build what the tests with a node need, unless it is cached: `python -m harness.builds`."""

from __future__ import annotations

import os
import sys
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from harness.cluster import plugin
from harness.cluster.binaries import build
from harness.vm import root
from tools import program
from tools.images import build as images
from tools.images import buildah

ERRORS = (root.BuildError, build.BuildError, buildah.BuildError)


def for_node(kubernetes: Callable[[], Path] = build.binaries) -> Path:
    """Build the root file system, Kubernetes and the images; return what `kubernetes` returns.

    They are built at the same time, because some mostly download and others mostly compile. Raises
    one of `ERRORS`.
    """
    with ThreadPoolExecutor() as pool:
        binaries = pool.submit(kubernetes)
        built_root = pool.submit(root.build)
        images.archives()
        plugin.image_disk(built_root.result().tree)
        return binaries.result()


def main() -> int:
    """Run all builds at the lowest priority, and return the exit status."""
    # Leave the processor to the tests that run meanwhile, because they can time out.
    os.nice(19)
    try:
        for_node()
    except ERRORS as error:
        print(error, file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    program.run(main)
