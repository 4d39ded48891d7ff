"""Links between the Markdown files of this repository lead to existing files and headings."""

from __future__ import annotations

import re
import subprocess
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[2]


def pages() -> list[Path]:
    listed = subprocess.run(
        ["git", "ls-files", "*.md"], cwd=ROOT, check=True, capture_output=True, text=True
    )
    return [ROOT / name for name in listed.stdout.split()]


def anchors(page: Path) -> set[str]:
    """Return the anchors that GitHub gives to the headings of a page."""
    headings = re.findall(r"^#+ (.+)$", page.read_text(), re.MULTILINE)
    return {re.sub(r"[^\w\- ]", "", heading.lower()).replace(" ", "-") for heading in headings}


@pytest.mark.parametrize("page", pages(), ids=lambda page: str(page.relative_to(ROOT)))
def test_links_of_a_page_lead_somewhere(page: Path) -> None:
    broken = []
    for link in re.findall(r"\]\(([^)\s]+)\)", page.read_text()):
        if "://" in link:
            continue
        path, _, anchor = link.partition("#")
        target = (page.parent / path).resolve() if path else page
        if not target.exists() or (anchor and anchor not in anchors(target)):
            broken.append(link)
    assert broken == []


def test_each_page_that_a_message_an_alert_or_the_chart_names_exists() -> None:
    pattern = r"\bdocs/[a-zA-Z/-]+\.md(#[a-z-]+)?"
    command = [
        "git",
        "grep",
        "-Ihow",
        "-E",
        pattern,
        "packages/*/src/*",
        "deploy",
        "charts",
        "install",
    ]
    named = set(subprocess.check_output(command, cwd=ROOT, text=True).split())
    assert len(named) > 20
    for path, _, anchor in (name.partition("#") for name in named - {"docs/cri/config.md"}):
        assert anchor in {"", *anchors(ROOT / path)}, path
