"""The program that delays the start of bluetoothd until the operator has restored the bonds."""

from __future__ import annotations

import re
import signal
import subprocess
from pathlib import Path

import pytest

from harness.containers.sandbox import IMAGE
from harness.waiting import wait_until


@pytest.fixture
def waiting(tmp_path: Path) -> subprocess.Popen[str]:
    """Wait for the file `restored`, and then print a text."""
    command = (IMAGE / "bin/wait-for", tmp_path / "restored", "echo", "started")
    return subprocess.Popen(command, stdout=subprocess.PIPE, text=True)


def test_the_command_runs_as_soon_as_the_file_exists(
    waiting: subprocess.Popen[str], tmp_path: Path
) -> None:
    with pytest.raises(subprocess.TimeoutExpired):
        waiting.wait(0.5)
    (tmp_path / "restored").touch()
    output, _ = waiting.communicate(timeout=30)
    assert output == "started\n"


def catches_sigterm(pid: int) -> bool:
    """Return whether a process has a handler for SIGTERM (proc_pid_status(5))."""
    caught = re.search(r"SigCgt:\s*(\w+)", Path(f"/proc/{pid}/status").read_text())[1]
    return bool(int(caught, 16) & 1 << (signal.SIGTERM - 1))


def test_it_ends_when_the_pod_is_deleted_meanwhile(waiting: subprocess.Popen[str]) -> None:
    wait_until(lambda: catches_sigterm(waiting.pid), "the trap of the shell")
    waiting.terminate()
    output, _ = waiting.communicate(timeout=30)
    assert output == ""
    assert waiting.returncode >= 0
