"""Draws the digits of a passkey five lines high."""

from __future__ import annotations

# The rows of each digit from top to bottom. Each row is three pixels wide.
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
    """Draw digits in a large font, and return them as five lines of text.

    If they do not fit into `width` columns, or are not all digits, the result is one line with
    spaces between the characters.
    """
    if not digits.isdecimal() or not digits.isascii() or len(digits) * 8 > width:
        return " ".join(digits)
    rows = zip(*(_FONT[digit] for digit in digits), strict=True)
    # Each pixel is two characters, because a character is about twice as high as it is wide.
    return "\n".join(
        _GAP.join(
            "".join(2 * (pixel if dot == "#" else " ") for dot in part) for part in row
        ).rstrip()
        for row in rows
    )
