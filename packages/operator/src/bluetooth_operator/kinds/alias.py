"""A user's name for a device as the attribute `name` has it, so that a selector can repeat it.

The plugin and the page show it by the same rule. bluetoothd gets a plainer text.
"""

from __future__ import annotations

import re

# They reorder the text after them (Unicode, UAX 9). Joiners stay: emoji and Persian need them.
_REMOVED = re.compile("[\u202a-\u202e\u2066-\u2069\ud800-\udfff]")
_SPACES = re.compile("[\x00-\x20\x7f-\x9f\u2028\u2029]+")


def as_typed(alias: str) -> str:
    """The name on one line and without control characters."""
    return _SPACES.sub(" ", _REMOVED.sub("", alias)).strip()
