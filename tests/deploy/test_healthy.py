"""The script `healthy`, which the probes of the containers run, with the shells of Debian and Alpine."""

from __future__ import annotations

import shutil
import subprocess
from collections.abc import Callable
from pathlib import Path

import pytest
from uinputrelay._health import Health

from tools.manifests import DEPLOY

HEALTHY = DEPLOY / "images" / "healthy"
SHELLS = {"dash": ("dash",), "busybox": (shutil.which("busybox") or "busybox", "sh")}

Probe = Callable[..., tuple[int, str]]


@pytest.fixture(params=list(SHELLS.values()), ids=list(SHELLS))
def probe(request: pytest.FixtureRequest, tmp_path: Path) -> Probe:
    """Run the script; returns its exit status and what it prints."""

    def run(*arguments: str) -> tuple[int, str]:
        command = [*request.param, str(HEALTHY), *arguments]
        environment = {"PATH": "/usr/bin:/bin", "HEALTH_DIRECTORY": str(tmp_path)}
        done = subprocess.run(command, env=environment, capture_output=True, text=True)
        assert bool(done.stderr) == (done.returncode == 2), done.stderr
        return done.returncode, done.stdout.strip()

    return run


def test_a_program_that_has_reported_no_problem_is_alive_and_ready(
    probe: Probe, tmp_path: Path
) -> None:
    Health(tmp_path).report()
    assert probe("alive", "60") == probe("ready") == (0, "")


def test_a_program_with_a_problem_is_alive_and_the_probe_prints_the_problem(
    probe: Probe, tmp_path: Path
) -> None:
    health = Health(tmp_path)
    health.report()
    health.report("The radio is missing.")
    assert probe("alive", "60") == (0, "")
    assert probe("ready") == (1, "The radio is missing.")


def test_a_probe_that_waits_ends_when_its_command_succeeds_or_prints_the_last_output(
    probe: Probe, tmp_path: Path
) -> None:
    second_time = f"[ -e {tmp_path}/tried ] || {{ : >{tmp_path}/tried; exit 1; }}"
    assert probe("within", "600", "sh", "-c", second_time) == (0, "")
    assert probe("within", "0", "sh", "-c", "echo No bus. >&2; exit 3") == (1, "No bus.")


def test_a_program_that_hangs_is_not_alive(probe: Probe, tmp_path: Path) -> None:
    Health(tmp_path).report()
    uptime = int((tmp_path / "alive").read_text())
    (tmp_path / "alive").write_text(f"{uptime - 200}\n")
    assert probe("alive", "300") == (0, "")
    status, message = probe("alive", "180")
    assert status == 1
    assert message.startswith("The program has not completed a pass for 20")


def test_a_program_that_starts_again_is_neither_alive_nor_ready(
    probe: Probe, tmp_path: Path
) -> None:
    Health(tmp_path).report()
    Health(tmp_path)
    assert probe("alive", "60") == (1, "The program has not completed a pass yet.")
    assert probe("ready") == (1, "The program is starting.")


@pytest.mark.parametrize("arguments", [(), ("alive",), ("ready", "1"), ("healthy",)])
def test_other_arguments_are_an_error(probe: Probe, arguments: tuple[str, ...]) -> None:
    assert probe(*arguments) == (2, "")
