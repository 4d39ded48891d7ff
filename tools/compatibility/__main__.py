"""Record the working tree as a release: its API, the examples of its READMEs, and its formats."""

from __future__ import annotations

import argparse
import re
import sys
from pathlib import Path

import bluetooth_operator

from tools import program

from . import listing, python_names, samples
from .offer import offer


def record(repository: Path, folder: Path) -> None:
    """Write the record of a release to `folder`: its new API, its formats and its examples.

    The packages that Python imports have to come from `repository`.
    """
    items = {*python_names.all_names(), *offer(repository)}
    items -= listing.promised_until(folder.name, folder.parent)
    (folder / "data").mkdir(parents=True)
    samples.write(folder / "data")
    copy_examples(repository, folder / "examples")
    listing.write(folder / "api.txt", items)


def copy_examples(repository: Path, folder: Path) -> None:
    """Copy the packages' Python examples to `folder` as .txt files, which no formatter changes."""
    folder.mkdir()
    pages = {path.parent.name: path for path in repository.glob("packages/*/README.md")}
    for guide in repository.glob("packages/*/docs/*.md"):
        pages[f"{guide.parents[1].name}-{guide.stem}"] = guide
    for name, page in pages.items():
        blocks = re.findall(r"^```python\n(.*?)^```$", page.read_text(), re.M | re.S)
        for number, block in enumerate(blocks, 1):
            (folder / f"{name}-{number}.txt").write_text(block)
    for example in repository.glob("packages/*/examples/*/*.py"):
        (folder / f"{example.stem}.txt").write_text(example.read_text())


def main() -> int:
    """Record the release, and return the exit status: 1 if it is already recorded."""
    parser = argparse.ArgumentParser(prog="./dev nox -s record-release --", description=__doc__)
    version = bluetooth_operator.__version__
    parser.add_argument("name", nargs="?", default=version, help="default: %(default)s")
    name = parser.parse_args().name
    if not re.fullmatch(r"\d+\.\d+\.\d+", name):
        parser.error(f'"{name}" is not a version such as {version}')
    folder = listing.RELEASES / name
    if folder.exists():
        print(f"{folder} exists, and a record is never written again.", file=sys.stderr)
        return 1
    record(Path(bluetooth_operator.__file__).parents[4], folder)
    print(f"Commit {folder}.")
    return 0


if __name__ == "__main__":
    program.run(main)
