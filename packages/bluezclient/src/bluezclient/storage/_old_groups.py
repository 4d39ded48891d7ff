"""The groups of `info` that BlueZ has renamed."""

from __future__ import annotations

from bluezclient.storage.keyfile import Sections


def with_new_names(info: Sections) -> Sections:
    """Add the group that BlueZ has renamed in 5.62. It still reads the old one (src/adapter.c)."""
    old = info.get("SlaveLongTermKey")
    return {"PeripheralLongTermKey": old, **info} if old else info
