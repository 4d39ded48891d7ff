"""`./dev test` prints little more than its failures, and keeps the rest in log files."""

import os
import subprocess
import sys
from pathlib import Path

import pytest

from tools import progress
from tools.dev import jobs, logs, plan

ROOT = Path(__file__).parents[2]
TESTS = """
import pytest

def test_good():
    print("noise")

def test_bad():
    assert 1 + 1 == 3, "the reason"

def test_broken(missing_fixture):
    pass

def test_left_out():
    pytest.skip("needs a radio")
"""
SESSION = "nox > Running session units\nnox > /bin/pytest -q\n"


@pytest.fixture(autouse=True)
def empty_cache(tmp_path, monkeypatch):
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path))


@pytest.mark.parametrize("verbosity", ["-q", "-v", "-v -pxdist.plugin --numprocesses=1"])
def test_of_a_real_pytest_it_shows_the_failures_the_skips_and_the_totals(
    tmp_path, capsys, verbosity
):
    (tmp_path / "test_x.py").write_text(TESTS)
    # Without --basetemp, this pytest would delete the temporary folders of the machine's earlier
    # runs before it exits, which can take minutes.
    options = f"{verbosity} -ra --durations=9 --disable-plugin-autoload --basetemp=temporary"
    failing = ["-c", f"cd {tmp_path} && {sys.executable} -m pytest {options}"]
    stage = plan.Stage({"bad": failing, "good": ["-c", "echo fine"]})
    assert jobs.run_stages(Path("/bin/sh"), [stage]) == ["bad"]
    shown = "".join(capsys.readouterr())
    for expected in (
        "AssertionError: the reason",
        "fixture 'missing_fixture' not found",
        "dev: 1 skipped: needs a radio",
        "dev: 1 passed, 2 failed, 1 skipped",
    ):
        assert expected in shown
    assert [word for word in ("fine", "%]", "slowest") if word in shown] == []
    (folder,) = tmp_path.glob("*/test-logs/*")
    assert f"the complete logs are in {folder}" in shown
    assert (folder / "good.log").read_text() == "fine\n"
    assert logs.progress(SESSION + (folder / "bad.log").read_text()) == "100 %, with a failure"


def test_with_options_the_output_of_a_job_is_shown_as_it_is(capfd):
    stage = plan.Stage({"good": ["-c", "echo fine"]})
    jobs.run_stages(Path("/bin/sh"), [stage], show_output=True)
    assert capfd.readouterr().out == "fine\n"


def test_a_job_that_takes_long_shows_its_progress(tmp_path, monkeypatch):
    os.mkfifo(tmp_path / "pipe")
    lines = []

    def log(line):
        if "units: 42 %" in line and line not in lines:
            lines.append(line)
            (tmp_path / "pipe").write_text("")
            monkeypatch.setattr(progress, "to_stderr", lambda _: None)

    monkeypatch.setattr(progress, "_LOG_INTERVAL", 0.01)
    monkeypatch.setattr(progress, "to_stderr", log)
    script = f"echo '{SESSION}.... [ 42%]'; cat {tmp_path}/pipe"
    assert jobs.run_stages(Path("/bin/sh"), [plan.Stage({"units": ["-c", script]})]) == []
    assert len(lines) == 1


@pytest.mark.parametrize(
    ("log", "expected"),
    [
        ("", "starting"),
        ("nox > Running session lint\nnox > ruff\nnox > Running session types\n", "types"),
        (SESSION, "0 %"),
        (f"{SESSION}..s. [ 10%]\n.... [ 20%]\n..", "20 %"),
        (f"{SESSION}.... [100%]\n{SESSION}", "0 %"),
    ],
)
def test_the_progress_is_that_of_the_running_session(log, expected):
    assert logs.progress(log) == expected


def test_of_another_program_it_shows_the_last_command():
    failed = (
        "nox > mypy src\na.py:1: error\nnox > Command mypy src failed\nnox > Session types failed."
    )
    assert logs.failure(f"nox > ruff check\nAll checks passed!\n{failed}") == failed


def test_a_long_failure_keeps_its_start_and_its_end():
    lines = logs.failure("\n".join(map(str, range(1000)))).splitlines()
    assert (lines[0], lines[75], lines[-1]) == ("0", "[850 more lines are in the log]", "999")


def test_only_the_newest_folders_of_logs_are_kept():
    newest = [logs.new_folder() for _ in range(25)][-1]
    assert len(list(newest.parent.iterdir())) == 20


@pytest.mark.parametrize("unbuffered", ["", "1"])
def test_the_list_of_shards_ends_quietly_if_its_reader_has_gone(unbuffered):
    reader, writer = os.pipe()
    os.close(reader)
    with os.fdopen(writer) as closed:
        done = subprocess.run(
            [sys.executable, ROOT / "dev", "shards"],
            env=os.environ | {"PYTHONUNBUFFERED": unbuffered},
            stdout=closed,
            stderr=subprocess.PIPE,
        )
    assert (done.returncode, done.stderr) == (141, b"")
