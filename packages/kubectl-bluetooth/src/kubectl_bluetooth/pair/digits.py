"""Draws the digits of a passkey five lines high."""

from __future__ import annotations

# Rows from top to bottom, in each three pixels.
_FONT = {
    "0": ("###", "# #", "# #", "# #", "###"),
    "1": (" # ", "## ", " # ", " # ", "###"),
    "2": ("###", "  #", "###", "#  ", "###"),
    "3": ("###", "  #", " ##", "  #", "###"),
    "4": ("# #", "# #", "###", "  #", "  #"),
    "5": ("###", "#  ", "###", "  #", "###"),
    "6": ("###", "#  ", "###", "# #", "###"),
    "7": ("###", "  #", " # ", " # ", " # "),
    "8": ("###", "# #", "###", "# #", "###"),
    "9": ("###", "# #", "###", "  #", "###"),
}
_GAP = "  "


def large(digits: str, width: int, pixel: str = "#") -> str:
    """Return the digits as five lines of text.

    If they do not fit into `width` columns, or are not only digits, the result is one line.
    """
    if not digits.isdecimal() or not digits.isascii() or len(digits) * 8 > width:
        return " ".join(digits)
    rows = zip(*(_FONT[digit] for digit in digits), strict=True)
    # A character of a terminal is about twice as high as wide.
    return "\n".join(
        _GAP.join(
            "".join(2 * (pixel if dot == "#" else " ") for dot in part) for part in row
        ).rstrip()
        for row in rows
    )
