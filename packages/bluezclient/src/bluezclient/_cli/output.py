"""Prints the results of the command, as tables or as JSON."""

from __future__ import annotations

import json
import sys
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field, fields, is_dataclass
from typing import Any

from rich.console import Console, Group
from rich.table import Table
from rich.text import Text

from bluezclient._address import Address


def plain(value: object) -> Any:
    """Convert a value for JSON: addresses to text, sets to sorted lists, dataclasses to objects."""
    if isinstance(value, Address):
        return value.colons
    if is_dataclass(value) and not isinstance(value, type):
        return {member.name: plain(getattr(value, member.name)) for member in fields(value)}
    if isinstance(value, Mapping):
        return {str(key): plain(item) for key, item in value.items()}
    if isinstance(value, frozenset | set):
        return sorted(plain(item) for item in value)
    if isinstance(value, list | tuple):
        return [plain(item) for item in value]
    if isinstance(value, bytes):
        return value.hex()
    return value


@dataclass(slots=True)
class Output:
    """Prints results, as JSON if `json` is true."""

    json: bool
    console: Console = field(default_factory=lambda: Console(soft_wrap=True))

    def document(self, value: object) -> None:
        """Print one line of JSON."""
        sys.stdout.write(json.dumps(plain(value)) + "\n")
        sys.stdout.flush()

    def rows(
        self, title: str, columns: Sequence[str], rows: Iterable[Sequence[str]], data: object
    ) -> None:
        """Print a table of `rows`, or `data` as JSON."""
        lines = list(rows)
        if self.json:
            self.document(data)
        elif lines:
            self.console.print(table(title, columns, lines))
        else:
            self.say(f"{title}: none")

    def say(self, text: str, **data: object) -> None:
        """Print `text`, or `data` as a line of JSON."""
        if self.json:
            self.document(data)
        else:
            self.console.print(Text(printable(text)))

    def error(self, reason: str, error: Exception) -> None:
        """Print one line on stderr: the reason, the text, and the D-Bus name if there is one."""
        name = getattr(error, "name", "")
        if self.json:
            sys.stderr.write(json.dumps({"error": reason, "text": str(error), "name": name}) + "\n")
        else:
            origin = f" ({name})" if name else ""
            sys.stderr.write(f"bluezclient: {reason}: {error}{origin}\n")


def table(title: str, columns: Sequence[str], rows: Iterable[Sequence[str]]) -> Group:
    """Return a table with a title.

    Cells are plain text and not markup, because device names are untrusted, and because rich would
    replace `:AB:` in an address by an emoji.
    """
    body = Table(header_style="bold")
    for column in columns:
        body.add_column(column)
    for row in rows:
        body.add_row(*(Text(printable(cell)) for cell in row))
    return Group(Text(title, style="bold"), body)


def printable(text: str) -> str:
    """Replace control characters, so that a device name cannot send commands to the terminal."""
    return "".join(char if char.isprintable() else "\N{REPLACEMENT CHARACTER}" for char in text)
