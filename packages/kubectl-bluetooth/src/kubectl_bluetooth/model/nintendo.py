"""Decides whether a controller of the Nintendo Switch needs another name for its radio.

A Pro Controller or a Joy-Con drops its connection unless the name of the radio starts with
"Nintendo". A device reveals its vendor and product only once it is connected, so these controllers
are recognised by their names.
"""

from __future__ import annotations

PREFIX = "Nintendo"
CONTROLLERS = ("Pro Controller", "Joy-Con (L)", "Joy-Con (R)")
_MAX_BYTES = 248  # the limit of an Adapter's spec.alias


def needs_renaming(device_name: str, radio_name: str) -> bool:
    """Return whether a device with this name drops its connection to a radio with this name."""
    return device_name in CONTROLLERS and not radio_name.startswith(PREFIX)


def proposed_name(alias: str) -> str:
    """Return a name that the controllers accept, and that contains the owner's alias if it can."""
    name = f"{PREFIX} {alias}".strip()
    # The name of the console itself puts the controllers into another mode.
    if name.startswith("Nintendo Switch") or len(name.encode()) > _MAX_BYTES:
        return PREFIX
    return name
