"""Makes the names of remote devices safe to show in logs, tables and API objects.

Any device in range chooses its name. It could contain escape sequences of terminals, line breaks
that fake a log line, or marks that reverse the text after them.
"""

from __future__ import annotations

import unicodedata


def readable(text: str) -> str:
    """Return the text on one line, without characters that cannot be seen.

    Control characters and line breaks become spaces. Format characters, such as the marks for the
    direction of text, are removed, and so are spaces at the ends.

    >>> readable("Pad\\n\\x1b[31m\\u202e")
    'Pad [31m'
    """
    return " ".join("".join(map(_visible, text)).split())


def _visible(character: str) -> str:
    category = unicodedata.category(character)
    if category in ("Cf", "Cs", "Co", "Cn"):
        return ""
    return " " if category in ("Cc", "Zl", "Zp") else character
