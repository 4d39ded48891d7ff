"""How names and messages are shown. The operator has the same rule for the attribute `name`."""

from __future__ import annotations

import re
import unicodedata

# They reorder the text after them (Unicode, UAX 9). Joiners stay: emoji and Persian need them.
_REMOVED = re.compile("[\u202a-\u202e\u2066-\u2069\ud800-\udfff]")
_SPACES = re.compile("[\x00-\x20\x7f-\x9f\u2028\u2029]+")
# Phones replace straight quotation marks with typographic ones while the user types.
_QUOTES = str.maketrans(
    dict.fromkeys("\u2018\u2019\u201a\u201b\u2032\u02bc\u00b4`", "'")
    | dict.fromkeys("\u201c\u201d\u201e\u201f\u2033\u00ab\u00bb", '"')
)


def folded(name: str) -> str:
    """Return a name without the differences of case, spacing and quotation marks, to compare it."""
    return " ".join(unicodedata.normalize("NFKC", name.translate(_QUOTES)).casefold().split())


def readable(text: str) -> str:
    """Return a text as it was typed, but on one line and without control characters."""
    return _SPACES.sub(" ", _REMOVED.sub("", text)).strip()
