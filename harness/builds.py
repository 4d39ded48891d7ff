"""Build what the tests with a node need, unless it is cached: `python -m harness.builds`.

The builds run at the same time, because some mostly download and others mostly compile. Each one
is a process of its own, so that all output of its programs goes to its log.
"""

from __future__ import annotations

import argparse
import os
import re
import subprocess
import sys
import time
from collections.abc import Callable
from concurrent.futures import FIRST_COMPLETED, ThreadPoolExecutor, wait
from dataclasses import dataclass
from functools import partial
from pathlib import Path

from harness.cluster import plugin
from harness.cluster.binaries import build
from harness.vm import recipe, root
from tools import cache, program
from tools.images import build as images
from tools.images import buildah
from tools.progress import StatusLine, elapsed

ERRORS = (root.BuildError, build.BuildError, buildah.BuildError)
# This build needs the results of the others.
_DISK = "disk"
_LAST_LINES = 40
_WARNING = re.compile(r"^(?:\[lab .*?\] )?(Warning: .*)", re.MULTILINE)


@dataclass(frozen=True)
class _Build:
    title: str
    run: Callable[[], object]


@dataclass(frozen=True)
class _Result:
    """The end of a build. `output` is empty if its result was cached."""

    has_failed: bool
    output: str
    seconds: float


def _builds(root_name: str) -> dict[str, _Build]:
    """Return each build by its name, which is also the name of its log."""
    return {
        "guest": _Build("the virtual machine", partial(root.build, root_name)),
        "kubernetes": _Build("Kubernetes", build.binaries),
        **{
            name: _Build(f"the image {name}", partial(images.archive, name))
            for name in images.names()
        },
        _DISK: _Build("the disk of images", lambda: plugin.image_disks(root.build(root_name).tree)),
    }


def for_node(root_name: str = recipe.STABLE) -> None:
    """Build a root file system, Kubernetes and the images, and print one line for each build.

    Raises root.BuildError with the end of the log if a build fails.
    """
    _run_together([name for name in _builds(root_name) if name != _DISK], root_name)
    _run_together([_DISK], root_name)


def _run_together(names: list[str], root_name: str) -> None:
    builds = _builds(root_name)
    status = StatusLine()
    began = time.monotonic()
    failures = []
    with ThreadPoolExecutor(len(names)) as pool:
        running = {pool.submit(_run, name, root_name): name for name in names}
        while running:
            ended, _ = wait(running, status.interval, FIRST_COMPLETED)
            status.erase()
            for future in ended:
                name = running.pop(future)
                result = future.result()
                _print_result(builds[name].title, result)
                if result.has_failed:
                    last_lines = result.output.splitlines()[-_LAST_LINES:]
                    failures += [*last_lines, f"The log of this build is {_log(name)}"]
            if running and not ended:
                titles = ", ".join(builds[name].title for name in running.values())
                status.show(f"[{elapsed(time.monotonic() - began)}] still building {titles}")
    if failures:
        raise root.BuildError("\n".join(["a build has failed:", *failures]))


def _run(name: str, root_name: str) -> _Result:
    command = [sys.executable, "-m", "harness.builds", f"--root={root_name}", f"--only={name}"]
    began = time.monotonic()
    # The log is continued, because a later run that finds the result in the cache would empty it.
    with _log(name).open("a+", errors="replace") as log:
        start = log.tell()
        status = subprocess.call(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        log.seek(start)
        return _Result(status != 0, log.read(), time.monotonic() - began)


def _log(name: str) -> Path:
    folder = cache.home() / "build-logs"
    folder.mkdir(exist_ok=True)
    return folder / f"{name}.log"


def _print_result(title: str, result: _Result) -> None:
    if result.has_failed or result.output:
        outcome = "FAILED" if result.has_failed else "built"
        print(f"{outcome} {title} ({elapsed(result.seconds)})", file=sys.stderr, flush=True)
    for warning in _WARNING.findall(result.output):
        print(warning, file=sys.stderr, flush=True)


def main() -> int:
    """Run the builds that the command line selects, and return the exit status."""
    parser = argparse.ArgumentParser(prog="python -m harness.builds", description=__doc__)
    parser.add_argument("--root", choices=sorted(recipe.RECIPES), default=recipe.STABLE)
    parser.add_argument(
        "--only", choices=_builds(recipe.STABLE), help="run one build, and print all its output"
    )
    options = parser.parse_args()
    try:
        if options.only:
            _builds(options.root)[options.only].run()
        else:
            # Leave the processor to the tests that run meanwhile, because they can time out.
            os.nice(19)
            for_node(options.root)
    except ERRORS as error:
        print(error, file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    program.run(main)
