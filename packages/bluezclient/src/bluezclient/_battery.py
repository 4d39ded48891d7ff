"""Reads the charge of batteries that the kernel's HID drivers report and bluetoothd does not.

A DualSense sends its charge in HID reports. The kernel exposes it as a power supply, and bluetoothd
has no `Battery1` (bluetui #134). The name of the power supply contains the controller's address:
`ps-controller-battery-a0:ab:51:33:b7:12` (drivers/hid/hid-playstation.c),
`sony_controller_battery_...` (hid-sony.c), `hid-...-battery` (hid-input.c). hid-nintendo.c names it
after the HID device instead, and reports only a level.
"""

from __future__ import annotations

import re
from pathlib import Path

from bluezclient._address import Address
from bluezclient._model import Battery

POWER_SUPPLIES = Path("/sys/class/power_supply")
_LEVELS = {"Critical": 5, "Low": 10, "Normal": 55, "High": 70, "Full": 100}  # in percent
# Documentation/ABI/testing/sysfs-class-power
_CHARGING = {"Charging": True, "Discharging": False, "Not charging": False, "Full": False}


def kernel_battery(address: Address, supplies: Path = POWER_SUPPLIES) -> Battery | None:
    """Return the battery of a device, or None if it has none or its charge is unknown.

    The kernel sends no event when the charge changes, so the caller has to poll.
    """
    for supply in sorted(supplies.glob("*")):
        if _belongs_to(supply, address):
            percentage = _percentage(supply)
            if percentage is not None:
                charging = _CHARGING.get(_text(supply / "status"))
                return Battery(percentage=percentage, source=supply.name, charging=charging)
    return None


def _belongs_to(supply: Path, address: Address) -> bool:
    if address.colons.lower() in supply.name.lower():
        return True
    if f"HID_UNIQ={address.colons}" in _text(supply / "device/uevent").upper().split():
        return True
    # On USB, hid-nintendo gives the Bluetooth address only to the input devices.
    inputs = supply.glob("device/input/input*/uniq")
    return any(_text(file).upper() == address.colons for file in inputs)


def _percentage(supply: Path) -> int | None:
    # hid-playstation shows a capacity of 100 until the first report, and 0 after a charger fault.
    # It uses "Not charging" only for a wrong voltage or temperature (dualsense_parse_report).
    is_invented = _text(supply / "status") in ("Unknown", "Not charging")
    if supply.name.startswith("ps-controller-") and is_invented:
        return None
    text = _text(supply / "capacity")
    if re.fullmatch(r"\d{1,3}", text, re.ASCII) and int(text) <= 100:
        return int(text)
    return _LEVELS.get(_text(supply / "capacity_level"))


def _text(path: Path) -> str:
    try:
        return path.read_text(errors="replace").strip()
    except OSError:
        return ""
