"""The format marker of all that the relay stores or sends, and the shapes of format 1.

Data without a marker is of format 1 or 2, and is recognised by its shape. The number rises only if
an earlier reader would misread the data, so a higher one is refused. The marker is never a part of
``to_mapping``, from which fingerprints and digests are computed.
"""

from __future__ import annotations

import hashlib
import json
from collections.abc import Mapping

from . import checks
from .checks import InvalidValueError

FORMAT = 2
MARKER = {"format": FORMAT}

# The members of format 1 by their present names.
NODE_MEMBERS = {"input_path": "real", "reads": "wakeups"}
STATE_MEMBERS = {"desired_digest": "wish", "reserved": "held"}


class LaterFormatError(InvalidValueError):
    """A later release has written the data."""


def members(
    value: object, where: str, earlier: Mapping[str, str] | None = None
) -> dict[str, object]:
    """Return a JSON object of a known format, with its ``earlier`` members under today's names."""
    found = checks.members(value, where)
    number = checks.integer(found.get("format", FORMAT), f"{where}.format", 1, checks.INT32[1])
    if number > FORMAT:
        raise LaterFormatError(
            f"{where}: has format {number}, and this release of uinputrelay reads up to {FORMAT}"
        )
    return {new: found[old] for new, old in (earlier or {}).items() if old in found} | found


def awake(peripheral: Mapping[str, object], where: str) -> object:
    """Return the member ``awake``. In format 1, ``wake`` was above 0 while a device slept."""
    if "awake" in peripheral or "wake" not in peripheral:
        return peripheral.get("awake")
    return not checks.integer(peripheral["wake"], f"{where}.wake", *checks.COUNTER)


def digest(desired: object) -> str:
    """Return the digest of the JSON object of a desired state."""
    packed = json.dumps(desired, sort_keys=True, separators=(",", ":")).encode()
    return hashlib.sha256(packed).hexdigest()[:16]
