"""Reads from sysfs whether the kernel's driver has failed for a connected input device.

Time cannot tell that, because a healthy gamepad can wait long for its input nodes on a busy node.
The kernel links a HID device to its driver before the driver starts, and removes the link if the
driver fails (drivers/base/dd.c, really_probe). The HID device itself stays.
"""

from __future__ import annotations

from contextlib import suppress
from pathlib import Path

from bluezclient import Device

from ..world import HidDriver

HID_BUS = Path("/sys/bus/hid")


def driver_of(device: Device, bus: Path) -> HidDriver:
    """Return the state of the kernel's driver for a device. `bus` is the HID bus in sysfs."""
    # The relay's own HID devices and a USB cable can have the same uniq, but have another phys.
    wanted = {f"HID_PHYS={device.adapter_address.colons}", f"HID_UNIQ={device.address.colons}"}
    for folder in bus.glob("devices/*"):
        with suppress(OSError):  # the HID device has just been removed
            if wanted <= set((folder / "uevent").read_text(errors="replace").upper().splitlines()):
                # hid-generic matches every device, so without it udev is still loading the drivers.
                is_loading = not (bus / "drivers/hid-generic").exists()
                is_bound = (folder / "driver").is_symlink()
                return HidDriver.STARTING if is_bound or is_loading else HidDriver.FAILED
    return HidDriver.UNKNOWN
