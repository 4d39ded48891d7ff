"""The format version of the data that the operator stores, and the check that it can read it.

The version applies to Secrets, key files and the records of prepared claims. Data without a format
marker is of format 1 or 2, and is recognised by its structure. The number is raised only if an
earlier release would misread the data. So the operator refuses to read data with a higher number.
"""

from __future__ import annotations

FORMAT = "2"


def format_problem(marker: str | None) -> str:
    """Return why this release cannot read data with this format marker; empty if it can."""
    if marker in (None, "1", FORMAT):
        return ""
    return f"it has the format {marker!r:.20}, which only a later release of the operator reads"
