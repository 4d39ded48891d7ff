"""Tests that crash or stop a real guest. Each test boots its own."""

from __future__ import annotations

import signal
from collections.abc import Iterator
from pathlib import Path

import pytest

from harness.vm import machines, root
from harness.vm.options import Share

pytestmark = [pytest.mark.vm, pytest.mark.timeout(600)]


@pytest.fixture
def read_only(tmp_path: Path) -> Path:
    """A folder of the host that the guest has at /read-only."""
    folder = tmp_path / "read-only"
    folder.mkdir()
    (folder / "file").write_text("original")
    return folder


@pytest.fixture
def guest(tmp_path, read_only, request) -> Iterator[machines.Machine]:
    try:
        root.build()
    except root.UnavailableError as error:
        if request.config.getoption("lab") == "require":
            raise
        pytest.skip(f"no guest on this machine: {error}")
    shares = (Share(read_only, "/read-only"),)
    with machines.boot(results=tmp_path / "results", shares=shares, silence_seconds=30) as machine:
        yield machine


def test_a_guest_still_answers_after_a_message_that_exceeds_the_buffer_of_its_port(guest) -> None:
    for size in (6000, 50_000, 1):
        assert guest.begin(["true", "x" * size]).ended(60)


def test_a_guest_returns_results_of_programs_and_the_kernels_message_after_a_crash(
    guest: machines.Machine,
) -> None:
    script = "echo seen; echo complaint >&2; echo kept > /results/file; exit 3"
    done = guest.run(["sh", "-c", script], sink=machines.discard)
    assert (done.status, done.stdout, done.stderr) == (3, "seen\n", "complaint\n")
    assert (guest.results / "file").read_text() == "kept\n"

    ended = guest.run(["sleep", "1000"], timeout=1, sink=machines.discard)
    assert (ended.timed_out, ended.status) == (True, 128 + signal.SIGTERM)

    missing = guest.run(["no-such-program"], sink=machines.discard)
    assert (missing.status, "cannot be started" in missing.stderr) == (127, True)

    with pytest.raises(machines.GuestDiedError, match="sysrq triggered crash") as caught:
        guest.run(["sh", "-c", "echo c > /proc/sysrq-trigger"], sink=machines.discard)
    assert "kernel error" in caught.value.reason


@pytest.mark.qemu("a guest that is one process of the host, which a signal can stop")
def test_a_stopped_guest_is_reported_as_hanging(guest: machines.Machine) -> None:
    assert guest.runner
    guest.runner.process.send_signal(signal.SIGSTOP)
    with pytest.raises(machines.GuestDiedError, match="the guest hangs: no message"):
        guest.run(["true"], sink=machines.discard)


def test_root_in_the_guest_can_write_only_to_the_results_folder(guest, read_only, tmp_path):
    # hostfs exists only under User-Mode Linux, where ".." leaves the folder of the shares.
    script = f"""
        cat /read-only/file
        mount -o remount,rw /read-only
        echo changed > /read-only/file
        mkdir /host
        mount -t hostfs -o hostfs=.. none /host
        echo changed > /host/shares/2/file
        echo new > /host{tmp_path}/outside
        echo new > /results/../outside
        echo new > /results/inside
    """
    assert guest.run(["sh", "-c", script], sink=machines.discard).stdout == "original"
    assert (read_only / "file").read_text() == "original"
    assert not (tmp_path / "outside").exists()
    assert (guest.results / "inside").read_text() == "new\n"
