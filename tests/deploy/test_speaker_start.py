"""The start script of the sample `speaker`. tests/samples runs it with the real WirePlumber."""

import os
import signal
import subprocess
from pathlib import Path

from harness.waiting import wait_until
from tools.manifests import DEPLOY

# Each program waits until it is ended. gdbus also ends when the test writes to the pipe `bus`.
PROGRAMS = {
    "pipewire": "exec tail -f /dev/null",
    "pipewire-pulse": "exec tail -f /dev/null",
    "wireplumber": "echo $$ >>starts; exec tail -f /dev/null",
    "gdbus": "exec cat bus",
    "dbus-send": "echo >>questions; [ -e is-up ]",
    "sleep": "exec /bin/sleep 0.01",
}


def lines(file):
    return file.read_text().splitlines() if file.exists() else []


def test_wireplumber_is_restarted_once_for_each_new_bus(tmp_path):
    for name, body in PROGRAMS.items():
        (tmp_path / name).write_text(f"#!/bin/sh\n{body}\n")
        (tmp_path / name).chmod(0o755)
    os.mkfifo(tmp_path / "bus")
    (tmp_path / "is-up").touch()
    environment = {"PATH": f"{tmp_path}:{os.environ['PATH']}"}
    command = ["bash", DEPLOY / "samples/speaker/start"]
    with subprocess.Popen(command, cwd=tmp_path, env=environment, start_new_session=True) as pod:
        try:
            (first,) = wait_until(lambda: lines(tmp_path / "starts"))
            wait_until(lambda: lines(tmp_path / "questions"))
            (tmp_path / "is-up").unlink()
            (tmp_path / "bus").write_text("")
            wait_until(lambda: len(lines(tmp_path / "questions")) > 5)
            assert lines(tmp_path / "starts") == [first], "it was started without a bus"
            assert not Path("/proc", first).exists()
            (tmp_path / "is-up").touch()
            wait_until(lambda: len(lines(tmp_path / "starts")) == 2)
            assert pod.poll() is None
        finally:
            os.killpg(pod.pid, signal.SIGKILL)
