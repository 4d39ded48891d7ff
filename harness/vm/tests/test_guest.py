"""The guest has the devices, the kernel and the isolation that the other lab tests need."""

from __future__ import annotations

import os
import platform
import stat
import subprocess
import sys
import time
from pathlib import Path

import pytest

pytestmark = pytest.mark.lab


@pytest.mark.parametrize("path", ["/dev/uinput", "/dev/uhid", "/dev/vhci"])
def test_the_kernel_offers_a_device(path: str) -> None:
    assert stat.S_ISCHR(Path(path).stat().st_mode)


def test_the_tests_run_as_root_on_linux_with_a_recent_python() -> None:
    assert platform.system() == "Linux"
    assert sys.version_info >= (3, 13)
    assert os.geteuid() == 0


def test_changes_of_the_repository_stay_in_the_guest() -> None:
    Path(__file__).with_name("written-in-the-guest").write_text("text")
    assert Path("/run/lab/share0/upper").is_dir()


def test_the_guest_has_the_time_of_the_host() -> None:
    newest = max(path.stat().st_mtime for path in Path("/results").rglob("*"))
    assert abs(time.time() - newest) < 600


@pytest.mark.ci
def test_the_guest_runs_the_bluetoothd_of_the_products_image() -> None:
    if platform.freedesktop_os_release()["VERSION_CODENAME"] == "bookworm":
        pytest.skip("this root file system exists to test the bluetoothd of Debian 12")
    for program in ("usr/libexec/bluetooth/bluetoothd", "usr/bin/btmon"):
        assert Path("/", program).read_bytes() == Path("/lab/shipped", program).read_bytes()
        subprocess.run([f"/{program}", "--version"], check=True)
