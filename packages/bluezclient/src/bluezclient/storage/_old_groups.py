"""The groups of `info` that BlueZ has renamed."""

from __future__ import annotations

from bluezclient.storage._keyfile import Sections


def with_new_names(info: Sections) -> Sections:
    """Return `info` with the group SlaveLongTermKey also under the name PeripheralLongTermKey.

    BlueZ 5.62 renamed the group, and still reads the old name (src/adapter.c).
    """
    old = info.get("SlaveLongTermKey")
    return {"PeripheralLongTermKey": old, **info} if old else info
