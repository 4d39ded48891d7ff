"""Deletes bluetoothd's cache files about nearby devices before they fill the pod's small volume.

bluetoothd writes a file for each named device that a scan finds, and never deletes these files
(BlueZ src/device.c, device_store_cached_name). If bluetoothd uses the node's system bus, a program
of the node can scan all day.
"""

from __future__ import annotations

import os
from contextlib import suppress
from pathlib import Path

from .restore_at_start import RESTORED

# Seconds for which a cache file is always kept. A device that is being paired has no folder yet.
KEPT = 600.0


def prune(root: Path, now: float) -> None:
    """Delete bluetoothd's old cache files of unpaired devices, if the volume is at least half full.

    A file is deleted only if its device has no folder of its own and the file is older than `KEPT`
    seconds. Nothing is deleted unless `root` is the volume of the operator's pod.
    """
    with suppress(OSError):
        volume = os.statvfs(root)
        if volume.f_bfree > volume.f_blocks // 2 or not (root / RESTORED).exists():
            return
        for file in root.glob("*/cache/*"):
            if not (file.parents[1] / file.name).exists() and file.stat().st_mtime + KEPT < now:
                file.unlink()
