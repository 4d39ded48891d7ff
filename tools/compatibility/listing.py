"""The file interface.txt, which lists what programs may rely on, except Python names.

A line consists of a kind, a name and for some kinds a detail, separated by tabs.
"""

from __future__ import annotations

from collections.abc import Iterable
from pathlib import Path
from typing import NamedTuple

FILE = Path(__file__).parents[2] / "tests" / "releases" / "interface.txt"


class Item(NamedTuple):
    """One thing that a program may rely on, such as `flag`, `./install --tag`, `VALUE`."""

    kind: str
    name: str
    detail: str = ""

    def __str__(self) -> str:
        return "\t".join(self).rstrip()


def text(items: Iterable[Item]) -> str:
    """Return the content of the file for these items."""
    return "".join(f"{item}\n" for item in sorted(set(items)))
