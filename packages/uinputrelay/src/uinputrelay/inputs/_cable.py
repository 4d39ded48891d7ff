"""Find the devices that are on a USB cable of this host, by their Bluetooth addresses.

hid-playstation and hid-sony write the address into the uniq of the HID device, even if they then
refuse it because the gamepad is connected by radio. hid-nintendo gives it only to its input nodes.
A USB device chooses that address itself, so it proves nothing, and its events are not forwarded.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path

_HID_DEVICES = Path("/sys/bus/hid/devices")
_USB = "0003"  # BUS_USB of linux/input.h


def addresses_on_usb(devices: Path = _HID_DEVICES) -> frozenset[str]:
    """Return the uniq of each USB device, in upper case."""
    return frozenset(uniq.upper() for device in devices.glob(f"{_USB}:*") for uniq in _of(device))


def _of(device: Path) -> Iterator[str]:
    with suppress(OSError):  # it was unplugged meanwhile
        for line in (device / "uevent").read_text(errors="replace").splitlines():
            if line.startswith("HID_UNIQ="):
                yield line.removeprefix("HID_UNIQ=")
        for file in device.glob("input/input*/uniq"):
            yield file.read_text(errors="replace").strip()
