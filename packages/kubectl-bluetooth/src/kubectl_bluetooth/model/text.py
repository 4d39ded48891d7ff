"""Cleans names and messages for display, and normalises names for comparison.

The operator cleans the device attribute `name` by the same rule as `readable`.
"""

from __future__ import annotations

import re
import unicodedata

# Bidirectional controls, which reorder the text after them (Unicode, UAX 9), and lone surrogates.
# Zero-width joiners are kept, because emoji and Persian need them.
_REMOVED = re.compile("[\u202a-\u202e\u2066-\u2069\ud800-\udfff]")
_SPACES = re.compile("[\x00-\x20\x7f-\x9f\u2028\u2029]+")
_CONTROLS = re.compile("[\x00-\x08\x0b-\x1f\x7f-\x9f\u2028\u2029]")
# Phones replace straight quotation marks with typographic ones while the user types.
_QUOTES = str.maketrans(
    dict.fromkeys("\u2018\u2019\u201a\u201b\u2032\u02bc\u00b4`", "'")
    | dict.fromkeys("\u201c\u201d\u201e\u201f\u2033\u00ab\u00bb", '"')
)


def folded(name: str) -> str:
    """Normalise a name so that comparisons ignore case, spacing and the style of quotes."""
    return " ".join(unicodedata.normalize("NFKC", name.translate(_QUOTES)).casefold().split())


def without_controls(message: str) -> str:
    """Return a message without control characters, but with its line breaks and indentation."""
    return _CONTROLS.sub(" ", _REMOVED.sub("", message))


def readable(text: str) -> str:
    """Return a text on one line and without control characters, so that it is safe to display.

    Each run of spaces, line breaks and control characters becomes one space, or is removed at
    either end. Characters that reorder bidirectional text and lone surrogates are removed.
    """
    return _SPACES.sub(" ", _REMOVED.sub("", text)).strip()
