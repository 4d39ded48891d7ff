"""The shards of `./dev test long`, and the parts of `./dev test full`."""

from __future__ import annotations

import tomllib
from collections.abc import Sequence
from pathlib import Path
from typing import NamedTuple

FILE = Path(__file__).parents[2] / "tests/shards.toml"
_PARTS = FILE.with_name("full.toml")
# The values of the field `uses`.
LAB = "lab"
QEMU = "qemu"
ONE_CORE = "one core"
ALL_CORES = "all cores"
# The value of the field `git` for a shard that reads earlier commits.
HISTORY = "history"


class Shard(NamedTuple):
    """A group of tests from tests/shards.toml or tests/full.toml, which explain the fields."""

    runs: str
    minutes: int
    proves: Sequence[str]
    uses: str = LAB
    options: Sequence[str] = ()
    needs: Sequence[str] = ()
    kernel: str = ""
    kubernetes: str = ""
    git: str = ""
    folders: Sequence[str] = ()
    markers: Sequence[str] = ()


def shards() -> dict[str, Shard]:
    """Return the shards by name, in the order of the file."""
    return _read(FILE)


def parts() -> dict[str, Shard]:
    """Return the parts of the tier full by name, in the order of the file."""
    return _read(_PARTS)


def groups() -> dict[str, Shard]:
    """Return all that can be run by its name: the parts of the tier full, and then the shards."""
    return parts() | shards()


def _read(file: Path) -> dict[str, Shard]:
    return {name: Shard(**fields) for name, fields in tomllib.loads(file.read_text()).items()}
