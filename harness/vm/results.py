"""Folders of the host for the logs and results of the guests."""

from __future__ import annotations

import shutil
import time
from pathlib import Path

from harness.vm import root

# The number of result folders to keep in the cache. A run of all shards creates fewer. Folders that
# a user named are never deleted.
_KEPT = 64


def folder(named: Path | None = None) -> Path:
    """Return the results folder for one run: `named` if it is given, or a new folder in the cache.

    The oldest folders in the cache are deleted.
    """
    if named:
        named.mkdir(parents=True, exist_ok=True)
        return named
    runs = root.cache() / "lab-results"
    runs.mkdir(parents=True, exist_ok=True)
    for old in sorted(runs.iterdir())[: -_KEPT + 1]:
        shutil.rmtree(old, ignore_errors=True)
    name = time.strftime("%Y%m%d-%H%M%S", time.gmtime())
    number = 0
    while True:
        path = runs / f"{name}-{number:02}"
        try:
            path.mkdir()
        except FileExistsError:
            number += 1
        else:
            return path
