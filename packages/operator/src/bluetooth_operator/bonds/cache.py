"""Removes what bluetoothd has noted of devices in range, before that fills the pod's small volume.

It writes a file for each device with a name that a scan hears, and never deletes one (BlueZ
src/device.c, device_store_cached_name). On the node's bus a program can scan all day.
"""

from __future__ import annotations

import os
from contextlib import suppress
from pathlib import Path

from .restore import RESTORED

KEPT = 600.0  # seconds; a device that is being paired has no folder yet


def prune(root: Path, now: float) -> None:
    """Only in the pod's volume, when it is half full, and only for devices without a folder."""
    with suppress(OSError):
        volume = os.statvfs(root)
        if volume.f_bfree > volume.f_blocks // 2 or not (root / RESTORED).exists():
            return
        for file in root.glob("*/cache/*"):
            if not (file.parents[1] / file.name).exists() and file.stat().st_mtime + KEPT < now:
                file.unlink()
