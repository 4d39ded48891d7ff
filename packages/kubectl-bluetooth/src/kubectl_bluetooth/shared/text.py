"""How names and messages are shown. The operator has the same rule for the attribute `name`."""

from __future__ import annotations

import re

# They reorder the text after them (Unicode, UAX 9). Joiners stay: emoji and Persian need them.
_REMOVED = re.compile("[\u202a-\u202e\u2066-\u2069\ud800-\udfff]")
_SPACES = re.compile("[\x00-\x20\x7f-\x9f\u2028\u2029]+")


def readable(text: str) -> str:
    """Return a text as it was typed, but on one line and without control characters."""
    return _SPACES.sub(" ", _REMOVED.sub("", text)).strip()
