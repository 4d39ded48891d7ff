"""The Python examples of the manual, and their copy in tests/releases for the previous release."""

from __future__ import annotations

import re
import shutil
from pathlib import Path

RELEASES = Path(__file__).parents[2] / "tests" / "releases"


def previous_release(releases: Path = RELEASES) -> str:
    """Return the version of the release that was recorded last."""
    (folder,) = releases.glob("*/examples")
    return folder.parent.name


def recorded(releases: Path = RELEASES) -> dict[str, str]:
    """Return the code of each example of the previous release, by name."""
    return {path.stem: path.read_text() for path in releases.glob("*/examples/*.txt")}


def of_manual(repository: Path) -> dict[str, str]:
    """Return the code of each example in the packages' READMEs, guides and example folders."""
    pages = {path.parent.name: path for path in repository.glob("packages/*/README.md")}
    for guide in repository.glob("packages/*/docs/*.md"):
        pages[f"{guide.parents[1].name}-{guide.stem}"] = guide
    found = {path.stem: path.read_text() for path in repository.glob("packages/*/examples/*/*.py")}
    for name, page in pages.items():
        blocks = re.findall(r"^```python\n(.*?)^```$", page.read_text(), re.M | re.S)
        found |= {f"{name}-{number}": block for number, block in enumerate(blocks, 1)}
    return found


def record(repository: Path, version: str, releases: Path = RELEASES) -> None:
    """Replace the recorded examples. They are .txt files, so that no formatter changes them."""
    shutil.rmtree(releases / previous_release(releases))
    folder = releases / version / "examples"
    folder.mkdir(parents=True)
    for name, code in of_manual(repository).items():
        (folder / f"{name}.txt").write_text(code)
