"""Take sections and blocks of commands from the manual, so that tests type what users read.

A section is found by its heading, which links use too. Its sentences can be rewritten freely.
"""

from __future__ import annotations

import re
import textwrap
from pathlib import Path

ROOT = Path(__file__).parents[1]
_FENCED = r"^```(?P<language>\w*)\n(?P<fenced>(?s:.*?))^```$"
# The pattern also matches fenced blocks, so that a shell comment in a block is not taken for a
# heading.
_HEADING = re.compile(rf"{_FENCED}|^(?P<level>#+) (?P<title>.+)$", re.MULTILINE)
_BLOCK = re.compile(rf"{_FENCED}|\n\n(?P<indented>(?: {{4}}.*\n)+)", re.MULTILINE)
# The text of a numbered item is indented by three spaces.
_BLOCK_IN_ITEM = re.compile(
    r"^ {3}```\w*\n(?P<fenced>(?s:.*?))^ {3}```$|\n\n(?P<indented>(?: {7}.*\n)+)", re.MULTILINE
)


def section(page: str | Path, heading: str) -> str:
    """Return the section of a Markdown page whose heading is the first to start with `heading`.

    The text includes the subsections, but not the heading itself.
    """
    text = (ROOT / page).read_text()
    headings = (found for found in _HEADING.finditer(text) if found["title"])
    start = next((found for found in headings if found["title"].startswith(heading)), None)
    assert start, f"{page} has no heading {heading}"
    ends = (found.start() for found in headings if len(found["level"]) <= len(start["level"]))
    return text[start.end() : next(ends, None)]


def block(page: str | Path, heading: str, language: str = "sh", *, containing: str = "") -> str:
    """Return the first code block of a section that is in `language` and contains `containing`.

    An indented block counts as the language "sh".
    """
    for found in _BLOCK.finditer(section(page, heading)):
        text = textwrap.dedent(found["fenced"] or found["indented"] or "")
        if (found["language"] if found["fenced"] else "sh") == language and containing in text:
            return text
    raise AssertionError(f"{page} has no such {language} block under {heading}")


def steps(page: str | Path, heading: str) -> list[str]:
    """Return the code blocks inside the items of a section's numbered list, in their order."""
    found = _BLOCK_IN_ITEM.finditer(section(page, heading))
    return [textwrap.dedent(block["fenced"] or block["indented"]) for block in found]
