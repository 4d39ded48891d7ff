"""The shards of `./dev test`."""

from __future__ import annotations

import tomllib
from collections.abc import Sequence
from functools import cache
from pathlib import Path
from typing import NamedTuple

FILE = Path(__file__).parents[2] / "tests/shards.toml"
# The shard that `./dev test` runs.
QUICK = "quick"
# The values of the field `tier`.
ALL = "all"
RELEASE = "release"
# The values of the field `uses`.
LAB = "lab"
QEMU = "qemu"
ONE_CORE = "one core"
ALL_CORES = "all cores"


class Shard(NamedTuple):
    """A group of tests from tests/shards.toml, which explains the fields."""

    runs: str
    tier: str = ALL
    folders: Sequence[str] = ()
    repeats: Sequence[str] = ()
    uses: str = LAB
    options: Sequence[str] = ()
    sessions: Sequence[str] = ()
    kubernetes: str = ""
    kernel: str = ""
    needs: Sequence[str] = ()

    @property
    def has_guest(self) -> bool:
        """Whether the shard boots a virtual machine."""
        return self.uses in (LAB, QEMU)


@cache
def shards() -> dict[str, Shard]:
    """Return the shards by name, in the order of the file."""
    return {name: Shard(**fields) for name, fields in tomllib.loads(FILE.read_text()).items()}
