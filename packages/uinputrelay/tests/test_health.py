"""What is logged and written for the probes of a container."""

from __future__ import annotations

import logging
from pathlib import Path

import pytest
from uinputrelay._health import Health
from uinputrelay._mirrors.uinput import uinput_problem


def test_each_change_is_logged_once(tmp_path: Path, caplog: pytest.LogCaptureFixture) -> None:
    caplog.set_level(logging.INFO)
    health = Health(tmp_path)
    for problem in ("no radio", "no radio", "", ""):
        health.report(problem)
    assert caplog.messages == ["not ready: no radio", "ready"]


def test_nothing_is_written_without_the_directory(tmp_path: Path) -> None:
    directory = tmp_path / "health"
    Health(directory).report()
    assert not directory.exists()


def test_a_full_volume_is_logged(tmp_path: Path, caplog: pytest.LogCaptureFixture) -> None:
    (tmp_path / ".alive").mkdir()
    Health(tmp_path).report()
    assert "cannot write the files for the probes" in caplog.text


def test_a_missing_uinput_module_is_reported_with_its_command(tmp_path: Path) -> None:
    problem = uinput_problem(str(tmp_path / "uinput"))
    assert 'Load the kernel module with "modprobe uinput".' in problem


def test_a_usable_uinput_is_no_problem() -> None:
    assert uinput_problem("/dev/null") == ""
