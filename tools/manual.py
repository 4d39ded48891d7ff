"""Copy the Markdown pages of this repository for Zensical.

python -m tools.manual FOLDER

Zensical differs from GitHub in two points, which this program changes in the copy: a link to a
folder has to name a page, and text in a list item has to be indented by four spaces. Files and
folders to which the pages link are copied too, so that all links work on the website.
"""

from __future__ import annotations

import re
import shutil
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
INDENTATION = 4  # https://python-markdown.github.io/#differences
_LINK = re.compile(r"\]\((?!\w+:)([^)#\s]+)")


def pages() -> list[Path]:
    """Return the pages of the manual, relative to the repository: all except changelog fragments."""
    listed = subprocess.run(
        ["git", "ls-files", "--cached", "--others", "--exclude-standard", "*.md"],
        cwd=ROOT, check=True, capture_output=True, text=True,
    )  # fmt: skip
    names = sorted(set(map(Path, listed.stdout.splitlines())))
    return [name for name in names if (ROOT / name).exists() and name.parent.name != "changelog.d"]


def indented(text: str) -> str:
    """Return Markdown with the content of list items indented by four spaces, for Zensical.

    For GitHub, that content is aligned with the first word of the item.
    """
    lines = []
    # The width of the marker of the current list item, such as 3 for "1. ".
    width = 0
    # Whether the current line is in a fenced code block.
    fenced = False
    for line in text.split("\n"):
        marker = re.match(r"(?:[*-]|\d+\.) +", line)
        if line.startswith("```"):
            fenced = not fenced
            width = 0
        elif marker and not fenced:
            width = len(marker[0])
        elif line and not line.startswith(" "):
            width = 0
        inside = width and line.startswith(" " * width)
        lines.append(" " * (INDENTATION - width) + line if inside else line)
    return "\n".join(lines)


def linked(page: Path) -> Iterator[Path]:
    """Yield the files and folders to which a page links."""
    for link in _LINK.findall((ROOT / page).read_text()):
        yield (ROOT / page.parent / link).resolve().relative_to(ROOT)


def with_folders(text: str, folder: Path) -> str:
    """Return Markdown in which each link to a folder leads to that folder's README.md.

    `folder` is the folder of the page, against which the links are resolved.
    """

    def target(link: re.Match[str]) -> str:
        return f"{link[0].rstrip('/')}/README.md" if (ROOT / folder / link[1]).is_dir() else link[0]

    return _LINK.sub(target, text)


def with_absolute_links(page: Path, base: str) -> str:
    """Return a page's Markdown with its relative links made absolute, for a package index.

    `base` is the URL of the repository's files.
    """

    def absolute(link: re.Match[str]) -> str:
        return f"]({base}/{(ROOT / page.parent / link[1]).resolve().relative_to(ROOT)}"

    return _LINK.sub(absolute, (ROOT / page).read_text())


def copy(source: Path, folder: Path) -> None:
    """Copy a file or folder to which a page links into `folder`.

    A folder is copied only if it lacks a README.md. It then gets a README.md that lists its files.
    """
    if not (ROOT / source).is_dir():
        write(folder / source, (ROOT / source).read_bytes())
    elif not (ROOT / source / "README.md").exists():
        files = [path for path in sorted((ROOT / source).iterdir()) if path.is_file()]
        listing = "\n".join(f"* [{path.name}]({path.name})" for path in files)
        write(folder / source / "README.md", f"# {source}\n\n{listing}\n".encode())
        for path in files:
            write(folder / source / path.name, path.read_bytes())


def write(path: Path, content: bytes) -> None:
    """Write a file, and create its folder if necessary."""
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_bytes(content)


def main(folder: Path) -> None:
    """Copy mkdocs.yml to `folder`, and all pages and the files they link to into `folder`/pages."""
    write(folder / "mkdocs.yml", (ROOT / "mkdocs.yml").read_bytes())
    for package in ROOT.glob("packages/*/src/*/py.typed"):  # for the API reference
        shutil.copytree(package.parent, folder / "src" / package.parent.name, dirs_exist_ok=True)
    folder /= "pages"
    copy(Path("docs/manual.css"), folder)
    for page in pages():
        for target in linked(page):
            if target.suffix != ".md":
                copy(target, folder)
    for page in pages():
        text = with_folders((ROOT / page).read_text(), page.parent)
        write(folder / page, indented(text).encode())


if __name__ == "__main__":
    main(Path(sys.argv[1]))
