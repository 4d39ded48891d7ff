"""Tables of devices that are readable in narrow and in wide terminals.

This module imports `rich`, which takes time, so the others import it when they need it.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from rich.table import Table
from rich.text import Text

from . import NARROW

_ADDRESS = len("A0:AB:51:33:B7:12")
_LONG = ("NAME", "KIND", "STATE", "USED BY")  # these columns can have several lines


def device_table(width: int, titles: Sequence[str], rows: Iterable[Sequence[str]]) -> Table:
    """Return a table for this width in columns. In a narrow one the address is below the name.

    `titles` are those of the columns. ADDRESS has to follow NAME.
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
