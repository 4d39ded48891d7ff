"""Detects that discovery finds no devices, which can mean that the radio has stopped its scan.

The kernel stops the scan to connect a bonded LE device. If that happens while discovery starts,
Linux 5.10 neither scans again nor reports the end (`le_set_scan_enable_complete` in
`net/bluetooth/hci_event.c`), and `Discovering` stays true. The connection is not a reliable sign of
this, because bluetoothd does not report a connection that has failed.
"""

from __future__ import annotations

import asyncio

# Longer than one round of discovery: 10.24 seconds of search and bluetoothd's pause of 5.
SILENT_AFTER = 20.0  # seconds


async def until_silent(activity: asyncio.Event) -> None:
    """Return when nobody has set `activity` for `SILENT_AFTER` seconds."""
    while True:
        activity.clear()
        try:
            async with asyncio.timeout(SILENT_AFTER):
                await activity.wait()
        except TimeoutError:
            return
