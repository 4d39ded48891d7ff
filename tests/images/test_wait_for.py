"""The program that delays the start of bluetoothd until the operator has restored the bonds."""

from __future__ import annotations

import subprocess
from pathlib import Path

import pytest

from harness.containers.sandbox import IMAGE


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


def test_it_ends_when_the_pod_is_deleted_meanwhile(waiting: subprocess.Popen[str]) -> None:
    with pytest.raises(subprocess.TimeoutExpired):
        waiting.wait(0.5)  # until the shell has set its trap
    waiting.terminate()
    output, _ = waiting.communicate(timeout=30)
    assert output == ""
    assert waiting.returncode >= 0
