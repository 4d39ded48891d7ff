"""The shards of `./dev test long`, which tests/shards.toml defines."""

from __future__ import annotations

import tomllib
from collections.abc import Sequence
from pathlib import Path
from typing import NamedTuple

FILE = Path(__file__).parents[2] / "tests/shards.toml"
# The values of the field `uses`.
LAB = "lab"
QEMU = "qemu"
ONE_CORE = "one core"
ALL_CORES = "all cores"


class Shard(NamedTuple):
    """One group of the long tests, from tests/shards.toml. That file explains the fields."""

    runs: str
    minutes: int
    proves: Sequence[str]
    uses: str = LAB
    options: Sequence[str] = ()
    needs: Sequence[str] = ()
    kernel: str = ""
    kubernetes: str = ""


def shards() -> dict[str, Shard]:
    """Return the shards by name, in the order of the file."""
    return {name: Shard(**fields) for name, fields in tomllib.loads(FILE.read_text()).items()}
