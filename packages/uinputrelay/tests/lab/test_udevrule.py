"""The real udevd applies the rule to mirrors and Bluetooth devices, and to nothing else."""

from __future__ import annotations

import subprocess
from pathlib import Path

import pytest
from inputid import codes
from uinputrelay import Snapshot
from uinputrelay._mirrors.spec import mirror_spec
from uinputrelay._mirrors.udevrule import PROPERTY, UdevRule
from uinputrelay._mirrors.uinput import Mirror

from harness.waiting import wait_until

from .devices import ADDRESS, PREFIX
from .uhid import Emulate, keyboard

pytestmark = pytest.mark.lab

REMOTE = Snapshot("Remote", 5, 1, 2, 3, types={codes.EV_KEY: (*range(1, 40), codes.KEY_POWER)})


def _database(node: str, subsystem: str = "input") -> list[str]:
    """Return udevd's entry for a node: E: for properties, Q: for tags."""
    subprocess.run(["udevadm", "settle"], check=True)
    numbers = Path("/sys/class", subsystem, Path(node).name, "dev").read_text().strip()
    return Path(f"/run/udev/data/c{numbers}").read_text().splitlines()


def _mirror_database(phys: str) -> tuple[list[str], int]:
    mirror = Mirror(mirror_spec(REMOTE), phys)
    found = _database(mirror.path), Path(mirror.path).stat().st_mode & 0o777
    mirror.close()
    return found


@pytest.mark.ci
def test_the_power_key_of_a_mirror_is_hidden_from_logind_and_the_desktop(
    udev_rule: UdevRule,
) -> None:
    before, _ = _mirror_database(f"{PREFIX}/1")
    assert "Q:power-switch" in before
    udev_rule.install()
    after, mode = _mirror_database(f"{PREFIX}/1")
    assert "E:LIBINPUT_IGNORE_DEVICE=1" in after
    assert [line for line in after if line.startswith("Q:")] == ["Q:uinputrelay"]
    assert mode == 0o600
    other, _ = _mirror_database("usb-1/input0")
    assert "Q:power-switch" in other
    assert "E:LIBINPUT_IGNORE_DEVICE=1" not in other


def test_a_bluetooth_keyboard_is_hidden_unless_the_host_uses_it_too(
    udev_rule: UdevRule, emulate: Emulate
) -> None:
    udev_rule.install()

    def is_hidden() -> bool:
        device = emulate(keyboard(ADDRESS))
        wait_until(lambda: bool(device.nodes), "the input node")
        (node,) = device.nodes.values()
        found = any(line.startswith(f"E:{PROPERTY}=") for line in _database(node))
        device.unplug()
        return found

    assert is_hidden()
    udev_rule.set_shared([ADDRESS])
    wait_until(lambda: not is_hidden(), "udevd to use the new rule")


def test_the_desktop_loses_the_access_to_hidraw_that_a_rule_for_games_gives_it(
    udev_rule: UdevRule, emulate: Emulate, request: pytest.FixtureRequest
) -> None:
    """Steam installs such a rule for each gamepad that it knows."""
    for_games = Path("/run/udev/rules.d/60-games.rules")
    for_games.parent.mkdir(exist_ok=True)
    for_games.write_text('KERNEL=="hidraw*", KERNELS=="0005:*", MODE="0666", TAG+="uaccess"\n')
    request.addfinalizer(for_games.unlink)
    subprocess.run(["udevadm", "control", "--reload"], check=True)

    def access() -> tuple[bool, int]:
        device = emulate(keyboard(ADDRESS))
        wait_until(lambda: bool(device.nodes), "the input node")
        (node,) = device.nodes.values()
        hid = Path("/sys/class/input", Path(node).name, "device/device")
        wait_until((hid / "country").exists, "the hidraw node")  # this file appears last
        (hidraw,) = (path.name for path in hid.glob("hidraw/*"))
        has_tag = "Q:uaccess" in _database(hidraw, "hidraw")
        mode = Path("/dev", hidraw).stat().st_mode & 0o777
        device.unplug()
        return has_tag, mode

    assert access() == (True, 0o666)
    udev_rule.install()
    assert access() == (False, 0o600)
