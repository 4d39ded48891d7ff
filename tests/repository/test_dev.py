"""Which packages `./dev` installs, and that it does so even while another program uses apt."""

from __future__ import annotations

import runpy
import time
from pathlib import Path

import pytest

DEV = Path(__file__).parents[2] / "dev"
LOCKED = "E: Could not get lock /var/lib/apt/lists/lock. It is held by process 7 (apt-get)"


def test_a_step_waits_until_another_program_has_finished_with_apt(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    waits: list[float] = []
    monkeypatch.setattr(time, "sleep", waits.append)
    attempts = tmp_path / "attempts"
    apt = f'echo >> {attempts}; [ $(wc -l < {attempts}) = 3 ] || {{ echo "{LOCKED}"; exit 100; }}'
    runpy.run_path(str(DEV))["run"]("installing", ["sh", "-c", apt])
    assert len(waits) == 2
    assert capsys.readouterr().err.count("waiting until another program") == 1


def test_a_step_that_fails_for_another_reason_is_not_repeated(tmp_path: Path) -> None:
    attempts = tmp_path / "attempts"
    with pytest.raises(SystemExit, match=r"installing failed: .* exited with status 100"):
        runpy.run_path(str(DEV))["run"]("installing", ["sh", "-c", f"echo >> {attempts}; exit 100"])
    assert attempts.read_text() == "\n"


@pytest.mark.parametrize(
    ("arguments", "installed"),
    [
        ("nox -s images -- --platform linux/arm64", True),
        ("nox -s image-tests", True),
        ("nox -s package -- operator-1.0.0", True),
        ("long arm64", True),
        ("nox -s images", False),
    ],
)
def test_the_emulator_is_only_installed_for_sessions_that_need_it(
    arguments: str, installed: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(Path, "exists", lambda path: False)
    missing = runpy.run_path(str(DEV))["missing_packages"](arguments.split())
    assert ("qemu-user-static" in missing) == installed


def test_the_end_of_a_job_that_failed_beside_others_is_printed_last(capsys):
    stages = [{"bad": ["-c", "echo why; exit 1"], "good": ["-c", "echo fine"]}]
    with pytest.raises(SystemExit, match="failed: bad"):
        runpy.run_path(str(DEV))["run_stages"](Path("/bin/sh"), stages)
    assert capsys.readouterr().out.splitlines()[2:] == ["bad    | why"]
