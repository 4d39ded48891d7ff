"""Draw a transcript of commands as a terminal: `python -m tools.picture TRANSCRIPT PICTURE`.

The transcript is a JSON object that maps each command to a list of moments. A moment is everything
that the command had written to its terminal until then, including escape sequences.
tests/contract/play/test_picture.py records it. The picture is a static SVG. It keeps what each moment
showed, so it has the list of devices that `kubectl bluetooth pair` erases after the choice.
"""

from __future__ import annotations

import io
import json
import re
import sys
from collections.abc import Mapping, Sequence
from pathlib import Path

from rich.console import Console
from rich.text import Text

COLUMNS = 104

_TOKEN = re.compile(r"\x1b\[[0-9;?]*[A-Za-z]|.", re.DOTALL)
_CURSOR_UP = "\x1b[1A"
_ERASE_LINE = "\x1b[2K"
# These sequences set the style of the text, or show or hide the cursor.
_IGNORED = re.compile(r"\x1b\[([0-9;]*m|\?25[hl])")

# The default template of rich loads a font from another website.
_TEMPLATE = """\
<svg viewBox="0 0 {width} {height}" xmlns="http://www.w3.org/2000/svg">
<!-- Generated from a real run by ./dev nox -s picture. Do not edit. -->
<style>
text {{ font-family: "DejaVu Sans Mono", Menlo, Consolas, monospace; font-size: {char_height}px }}
{styles}
</style>
<defs>{lines}</defs>
{chrome}
<g transform="translate({terminal_x}, {terminal_y})">{matrix}</g>
</svg>
"""


def screen_lines(output: str) -> list[str]:
    """Return the lines that remain on a terminal after a program has written `output` to it.

    Long lines are not wrapped. Raises ValueError for an escape sequence that is not implemented,
    because the result could then differ from a real terminal.
    """
    lines = [""]
    row = 0
    column = 0
    for token in _TOKEN.findall(_IGNORED.sub("", output)):
        if token == "\r":
            column = 0
        elif token == "\n":
            row += 1
            if row == len(lines):
                lines.append("")
        elif token == _CURSOR_UP:
            row = max(row - 1, 0)
        elif token == _ERASE_LINE:
            lines[row] = ""
        elif token.startswith("\x1b"):
            raise ValueError(f"The escape sequence {token!r} is unknown. Add it to {__file__}.")
        else:
            line = lines[row].ljust(column)
            lines[row] = line[:column] + token + line[column + 1 :]
            column += 1
    return "\n".join(line.rstrip() for line in lines).rstrip().splitlines()


def lines_of_moments(moments: Sequence[str]) -> list[str]:
    """Return the lines of the first moment, and then the lines that each later one has changed."""
    lines: list[str] = []
    earlier: list[str] = []
    for screen in map(screen_lines, moments):
        unchanged = 0
        for old, new in zip(earlier, screen, strict=False):
            if old != new:
                break
            unchanged += 1
        lines += screen[unchanged:]
        earlier = screen
    return lines


def render(transcript: Mapping[str, Sequence[str]]) -> str:
    """Return an SVG of a terminal that shows each command after a prompt, and then its output."""
    console = Console(file=io.StringIO(), record=True, width=COLUMNS)
    for command, moments in transcript.items():
        console.print(Text.assemble(("$ ", "bold green"), (command, "bold bright_white")))
        for line in lines_of_moments(moments):
            console.print(Text(line))
    return console.export_svg(title="", code_format=_TEMPLATE, unique_id="terminal")


def main() -> None:
    """Read the transcript that the first argument names, and write the picture to the second."""
    transcript = json.loads(Path(sys.argv[1]).read_text())
    Path(sys.argv[2]).write_text(render(transcript), encoding="utf-8")


if __name__ == "__main__":
    main()
