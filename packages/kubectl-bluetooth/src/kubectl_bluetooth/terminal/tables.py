"""Builds tables of devices that are readable in narrow and in wide terminals.

This module imports `rich`, which is slow, so other modules import it only when they need it.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from rich.table import Table
from rich.text import Text

from . import NARROW

_ADDRESS = len("A0:AB:51:33:B7:12")
_LONG = ("NAME", "KIND", "STATE", "USED BY")  # these columns may wrap onto several lines


def device_table(width: int, titles: Sequence[str], rows: Iterable[Sequence[str]]) -> Table:
    """Return a `rich` table of devices for a terminal that is `width` columns wide.

    In a narrow terminal, the address is shown below the name and not in a column of its own. So in
    the column `titles`, ADDRESS has to follow NAME directly.
    """
    is_narrow = width < NARROW
    name = titles.index("NAME")
    table = Table(box=None, pad_edge=False, header_style="dim")
    for title in titles:
        if not (is_narrow and title == "ADDRESS"):
            least = _ADDRESS if is_narrow and title == "NAME" else None
            table.add_column(title, no_wrap=title not in _LONG, overflow="fold", min_width=least)
    for row in rows:
        cells = list(row)
        if is_narrow:
            cells[name : name + 2] = ["\n".join(cells[name : name + 2])]
        table.add_row(*map(Text, cells))
    return table
