"""Cleans up a user's name for a device, for the attribute `name` in the ResourceSlice.

The name stays as close as possible to what the user typed, so that a selector can repeat it. The
kubectl plugin and the web page display it by the same rule. bluetoothd gets a plainer text.
"""

from __future__ import annotations

import re

# Bidirectional controls, which reorder the text after them (Unicode, UAX 9), and surrogates.
# Joiners are kept, because emoji and Persian need them.
_REMOVED = re.compile("[\u202a-\u202e\u2066-\u2069\ud800-\udfff]")
_SPACES = re.compile("[\x00-\x20\x7f-\x9f\u2028\u2029]+")


def as_typed(alias: str) -> str:
    """Return a user's name for a device on one line, trimmed and without control characters."""
    return _SPACES.sub(" ", _REMOVED.sub("", alias)).strip()
