"""`delete_stale` deletes the folders of killed control planes, but not those in use."""

from __future__ import annotations

import subprocess
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path

import pytest

from harness.cluster import rundir


@pytest.fixture(autouse=True)
def _folders(monkeypatch: pytest.MonkeyPatch) -> Iterator[None]:
    # Not tmp_path, which is too long for a unix socket.
    with tempfile.TemporaryDirectory(dir="/tmp") as folder:
        monkeypatch.setattr(tempfile, "tempdir", folder)
        monkeypatch.setenv("TMPDIR", folder)
        yield


def test_a_folder_in_use_is_not_deleted() -> None:
    used = rundir.RunDirectory(None)
    assert rundir.delete_stale(None) == []
    assert used.path.is_dir()
    used.remove()
    assert not used.path.exists()


def test_only_the_owner_can_access_a_folder() -> None:
    used = rundir.RunDirectory(None)
    assert used.path.stat().st_mode & 0o777 == 0o700
    used.remove()


def test_the_folder_of_a_killed_process_is_deleted() -> None:
    program = (
        "import os, signal\n"
        "from harness.cluster import rundir\n"
        "print(rundir.RunDirectory(None).path, flush=True)\n"
        "os.kill(os.getpid(), signal.SIGKILL)\n"
    )
    killed = subprocess.run(
        [sys.executable, "-c", program],
        capture_output=True,
        text=True,
        check=False,
    )
    left = Path(killed.stdout.strip())
    assert left.is_dir()
    assert rundir.delete_stale(None) == [left]
    assert not left.exists()


def test_a_released_folder_is_kept_until_the_next_sweep() -> None:
    used = rundir.RunDirectory(None)
    (used.path / "log").write_text("why it died")
    used.release()
    assert (used.path / "log").exists()
    assert rundir.delete_stale(None) == [used.path]


def test_a_folder_without_a_lock_file_is_not_deleted(tmp_path: Path) -> None:
    (tmp_path / "bluetooth-cluster-without-a-lock").mkdir()
    assert rundir.delete_stale(None) == []


def test_a_path_too_long_for_sockets_is_refused(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    deep = tmp_path / ("d" * 90)
    deep.mkdir()
    monkeypatch.setattr(tempfile, "tempdir", str(deep))
    with pytest.raises(OSError, match="set TMPDIR"):
        rundir.RunDirectory(None)
    assert list(deep.iterdir()) == []
