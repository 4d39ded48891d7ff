"""What the demo prints while it builds: one line for each build, and the rest only in the logs."""

import sys

import pytest

from harness import builds
from harness.vm import root


@pytest.fixture
def build_with(tmp_path, monkeypatch):
    """A function that runs the builds, with a shell script for each that is not cached."""

    def run(**scripts):
        cases = "".join(f"--only={name}) {script} ;;\n" for name, script in scripts.items())
        python = tmp_path / "python"
        python.write_text(f"#!/bin/sh\ncase $4 in\n{cases}esac\n")
        python.chmod(0o755)
        monkeypatch.setattr(sys, "executable", str(python))
        builds.for_node()

    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path))
    return run


def printed(capsys):
    return [line.partition(" (")[0] for line in capsys.readouterr().err.splitlines()]


def test_a_build_prints_one_line_and_its_own_warnings(build_with, capsys):
    build_with(guest="echo 'perl: warning: noise' >&2; echo '[lab  1.0s] Warning: not tested'")
    assert printed(capsys) == ["built the virtual machine", "Warning: not tested"]
    build_with()
    assert printed(capsys) == []
    assert "perl: warning" in builds._log("guest").read_text()


def test_a_failed_build_shows_the_end_of_its_log_and_stops_the_later_builds(build_with, capsys):
    with pytest.raises(root.BuildError, match=r"no compiler\nThe log .*/uinputrelay.log$"):
        build_with(uinputrelay="echo no compiler; exit 1", disk="echo unpacking")
    assert printed(capsys) == ["FAILED the image uinputrelay"]
