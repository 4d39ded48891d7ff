"""Read and write the files api.txt, which list each thing that a program may rely on.

The file of a release lists only what that release has added or changed. So a release offers the
items of its own file and those of all earlier files.

A line consists of a kind, a name and for some kinds a detail, separated by tabs. A leading `!`
marks an exception: later releases cannot keep that thing, and packages/UPGRADING.md lists it.
"""

from __future__ import annotations

from collections.abc import Iterable
from pathlib import Path
from typing import NamedTuple

RELEASES = Path(__file__).parents[2] / "tests" / "releases"
EXCEPTION = "!"
# The folders of the first two releases are named by their commits.
_EARLY_VERSIONS = {"beb849b": "0.0.0", "9ec6a35": "0.1.0"}


class Item(NamedTuple):
    """One thing that a release offers, such as `call`, `inputid.classes`, `(capabilities)`."""

    kind: str
    name: str
    detail: str = ""

    def __str__(self) -> str:
        return "\t".join(self).rstrip()


class Listing(NamedTuple):
    """The content of one api.txt: the items that have to be kept, and the exceptions."""

    promised: list[Item]
    exceptions: list[Item]


def read(path: Path) -> Listing:
    """Parse the api.txt at `path` into the promised items and the exceptions."""
    listing = Listing([], [])
    for line in path.read_text().splitlines():
        items = listing.exceptions if line.startswith(EXCEPTION) else listing.promised
        items.append(Item(*line.removeprefix(EXCEPTION).split("\t")))
    return listing


def promised_until(release: str, releases: Path = RELEASES) -> set[Item]:
    """Return what this release and all earlier ones have promised, according to their records.

    Raises ValueError if `release` is not a version such as 0.5.0.
    """
    newest = _version(release)
    files = (file for file in releases.glob("*/api.txt") if _version(file.parent.name) <= newest)
    return {item for file in files for item in read(file).promised}


def _version(release: str) -> tuple[int, ...]:
    return tuple(map(int, _EARLY_VERSIONS.get(release, release).split(".")))


def write(path: Path, items: Iterable[Item]) -> None:
    """Write the items to the api.txt at `path`, sorted, and mark none of them as an exception."""
    ordered = sorted(set(items), key=lambda item: (item.name, item))
    path.write_text("".join(f"{item}\n" for item in ordered))
