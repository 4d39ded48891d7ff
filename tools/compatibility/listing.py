"""Read and write a release's api.txt, which lists each thing that a program may rely on.

A line consists of a kind, a name and for some kinds a detail, separated by tabs. A leading `!`
marks an exception: later releases cannot keep that thing, and packages/UPGRADING.md lists it.
"""

from __future__ import annotations

from collections.abc import Iterable
from pathlib import Path
from typing import NamedTuple

EXCEPTION = "!"


class Item(NamedTuple):
    """One thing that a release offers, such as `call`, `inputid.classes`, `(capabilities)`."""

    kind: str
    name: str
    detail: str = ""

    def __str__(self) -> str:
        return "\t".join(self).rstrip()


class Listing(NamedTuple):
    """What a release offers: the items that have to be kept, and the exceptions."""

    promised: list[Item]
    exceptions: list[Item]


def read(path: Path) -> Listing:
    """Parse the api.txt at `path` into the promised items and the exceptions."""
    listing = Listing([], [])
    for line in path.read_text().splitlines():
        items = listing.exceptions if line.startswith(EXCEPTION) else listing.promised
        items.append(Item(*line.removeprefix(EXCEPTION).split("\t")))
    return listing


def write(path: Path, items: Iterable[Item]) -> None:
    """Write the items to the api.txt at `path`, sorted, and mark none of them as an exception."""
    ordered = sorted(set(items), key=lambda item: (item.name, item))
    path.write_text("".join(f"{item}\n" for item in ordered))
