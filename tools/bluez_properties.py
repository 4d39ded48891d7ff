"""Generate PROPERTIES.md of bluezclient from its table of D-Bus properties."""

from __future__ import annotations

from pathlib import Path

from bluezclient._properties import TABLES, Prop

PAGE = Path(__file__).parents[1] / "packages/bluezclient/PROPERTIES.md"


def as_markdown() -> str:
    """Return the text of PROPERTIES.md."""
    lines = [
        "# Properties",
        "",
        "This page lists the D-Bus properties of bluetoothd, and the field of `Adapter`, `Device`",
        "or `Battery` that contains the value of each. The type is the D-Bus signature. Properties",
        "that bluezclient does not know are in the field `extra`.",
        "",
        "`./dev nox -s reference` generates this page.",
        "",
    ]
    for interface, table in TABLES.items():
        lines += [
            f"## {interface}",
            "",
            "| Property | Type | Field | Meaning |",
            "|---|---|---|---|",
        ]
        lines += [_row(prop) for prop in table]
        lines.append("")
    return "\n".join(lines)


def _row(prop: Prop) -> str:
    marks = [
        "can be absent" if prop.optional else "",
        "writable" if prop.writable else "",
        f"since {prop.since}" if prop.since else "",
    ]
    notes = ", ".join(mark for mark in marks if mark)
    meaning = f"{prop.doc} ({notes})" if notes else prop.doc
    return f"| {prop.name} | `{prop.signature}` | `{prop.field}` | {meaning} |"


if __name__ == "__main__":
    PAGE.write_text(as_markdown())
