"""The format marker of what the operator stores, such as Secrets, key files and claim records.

Data without a marker is of format 1 or 2, and is recognised by its shape. The number rises only if
an earlier reader would misread the data, so a higher one is not read.
"""

from __future__ import annotations

FORMAT = "2"


def format_problem(marker: str | None) -> str:
    """Why data with this marker cannot be read; empty if it can."""
    if marker in (None, "1", FORMAT):
        return ""
    return f"it has the format {marker!r:.20}, which only a later release of the operator reads"
