"""Tests that crash or stop a real guest. Each test boots its own."""

from __future__ import annotations

import signal
from collections.abc import Iterator
from pathlib import Path

import pytest

from harness.vm import qemu, root

pytestmark = [pytest.mark.vm, pytest.mark.timeout(600)]


@pytest.fixture
def guest(tmp_path: Path, request: pytest.FixtureRequest) -> Iterator[qemu.Machine]:
    try:
        root.build()
    except root.UnavailableError as error:
        if request.config.getoption("lab") == "require":
            raise
        pytest.skip(f"no guest on this machine: {error}")
    with qemu.boot(results=tmp_path / "results", silence_seconds=30) as machine:
        yield machine


def test_a_guest_returns_results_of_programs_and_the_kernels_message_after_a_crash(
    guest: qemu.Machine,
) -> None:
    script = "echo seen; echo complaint >&2; echo kept > /results/file; exit 3"
    done = guest.run(["sh", "-c", script], sink=qemu.discard)
    assert (done.status, done.stdout, done.stderr) == (3, "seen\n", "complaint\n")
    assert (guest.results / "file").read_text() == "kept\n"

    ended = guest.run(["sleep", "1000"], timeout=1, sink=qemu.discard)
    assert (ended.timed_out, ended.status) == (True, 128 + signal.SIGTERM)

    missing = guest.run(["no-such-program"], sink=qemu.discard)
    assert (missing.status, "cannot be started" in missing.stderr) == (127, True)

    with pytest.raises(qemu.GuestDiedError, match="sysrq triggered crash") as caught:
        guest.run(["sh", "-c", "echo c > /proc/sysrq-trigger"], sink=qemu.discard)
    assert "kernel error" in caught.value.reason


def test_a_stopped_guest_is_reported_as_hanging(guest: qemu.Machine) -> None:
    assert guest.qemu
    guest.qemu.send_signal(signal.SIGSTOP)
    with pytest.raises(qemu.GuestDiedError, match="the guest hangs: no message"):
        guest.run(["true"], sink=qemu.discard)
