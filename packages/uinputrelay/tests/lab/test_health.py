"""What the relay reports to the probes of its container, with the real /dev/uinput."""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path

import pytest
from uinputrelay._mirrors.uinput import uinput_problem

from harness.waiting import wait_until

pytestmark = pytest.mark.lab


def test_the_relay_is_ready_as_soon_as_the_uinput_module_is_loaded(tmp_path: Path) -> None:
    subprocess.run(["modprobe", "--remove", "uinput"], check=True)
    command = [sys.executable, "-m", "uinputrelay", "serve", "--socket", str(tmp_path / "socket")]
    process = subprocess.Popen([*command, "--health", str(tmp_path)])
    try:
        wait_until((tmp_path / "alive").exists)
        assert 'Load the kernel module with "modprobe uinput"' in (tmp_path / "problem").read_text()
        subprocess.run(["modprobe", "uinput"], check=True)
        wait_until((tmp_path / "ready").exists)
    finally:
        process.terminate()
        process.wait(30)


def test_a_user_who_may_not_open_uinput_is_told_so_and_not_to_load_a_module():
    os.seteuid(65534)
    try:
        problem = uinput_problem()
    finally:
        os.seteuid(0)
    assert "/dev/uinput: Permission denied. Run the relay as root." in problem
