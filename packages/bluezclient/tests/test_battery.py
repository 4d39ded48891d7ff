"""Batteries that the kernel reports."""

from __future__ import annotations

from pathlib import Path

import pytest
from bluezclient import Address, kernel_battery

from .conftest import PAD


@pytest.mark.parametrize(
    "name",
    [
        f"ps-controller-battery-{PAD.colons.lower()}",
        f"sony_controller_battery_{PAD.colons.lower()}",
        f"hid-{PAD.colons.lower()}-battery",
    ],
)
@pytest.mark.parametrize(
    ("capacity", "percentage"),
    [("55\n", 55), ("0\n", 0), ("100\n", 100), ("101\n", None), ("-1\n", None), ("", None)],
)
def test_a_battery_is_found_by_its_address(
    tmp_path: Path, name: str, capacity: str, percentage: int | None
) -> None:
    """bluetui #134, bluetuith #78: bluetoothd does not report the battery of a DualSense."""
    (tmp_path / "BAT0").mkdir()
    (tmp_path / name).mkdir()
    (tmp_path / name / "capacity").write_text(capacity)
    battery = kernel_battery(PAD, tmp_path)
    assert (battery and battery.percentage) == percentage
    assert kernel_battery(Address("11:22:33:44:55:66"), tmp_path) is None


@pytest.mark.parametrize(("level", "percentage"), [("Full", 100), ("Low", 10), ("Unknown", None)])
def test_the_battery_of_a_switch_controller_is_found_by_its_hid_device(
    tmp_path: Path, level: str, percentage: int | None
) -> None:
    supply = tmp_path / "nintendo_switch_controller_battery_0005:057E:2009.000D"
    (supply / "device").mkdir(parents=True)
    (supply / "device/uevent").write_text(f"DRIVER=nintendo\nHID_UNIQ={PAD.colons.lower()}\n")
    (supply / "capacity_level").write_text(f"{level}\n")
    battery = kernel_battery(PAD, tmp_path)
    assert (battery and battery.percentage) == percentage
    assert kernel_battery(Address("11:22:33:44:55:66"), tmp_path) is None


def test_a_power_supply_that_vanishes_while_it_is_read(tmp_path: Path) -> None:
    (tmp_path / f"hid-{PAD.colons.lower()}-battery").mkdir()
    assert kernel_battery(PAD, tmp_path) is None
    assert kernel_battery(PAD, tmp_path / "none") is None


@pytest.mark.parametrize(
    ("status", "capacity"), [("Unknown", 100), ("Unknown", 0), ("Not charging", 0)]
)
def test_what_the_driver_invents_for_a_dualsense_is_no_charge(tmp_path, status, capacity):
    """It does so before the first report, and after a fault of the charger."""
    supply = tmp_path / f"ps-controller-battery-{PAD.colons.lower()}"
    supply.mkdir()
    (supply / "capacity").write_text(f"{capacity}\n")
    (supply / "status").write_text(f"{status}\n")
    assert kernel_battery(PAD, tmp_path) is None
