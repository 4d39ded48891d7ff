"""The program of the manual's single pod, in the shell of busybox."""

import os
import signal
import struct
import subprocess
from pathlib import Path

from inputid import code_of

from .test_manual import read, yaml_objects


def test_it_prints_buttons_and_neither_a_trembling_stick_nor_keys_that_type(tmp_path):
    _, pod = yaml_objects(read(Path("docs/reference/claims.md")))
    (script,) = pod["spec"]["containers"][0]["args"]
    subprocess.run(["busybox", "--install", "-s", tmp_path], check=True)
    os.mkfifo(tmp_path / "event0")
    events = [("ABS_RX", 127), ("ABS_RX", 128), ("KEY_A", 1), ("BTN_SOUTH", 1), ("BTN_SOUTH", 0)]
    command = [tmp_path / "sh", "-c", script.replace("/dev/input", str(tmp_path))]
    options = {"env": {"PATH": str(tmp_path)}, "start_new_session": True, "text": True}
    with subprocess.Popen(command, stdout=subprocess.PIPE, **options) as process:
        try:
            packed = (struct.pack("@llHHi", 1, 1, *code_of(name), value) for name, value in events)
            (tmp_path / "event0").write_bytes(b"".join(packed))
            printed = [process.stdout.readline() for _ in range(2)]
        finally:
            os.killpg(process.pid, signal.SIGKILL)
    assert printed == ["button 304 pressed\n", "button 304 released\n"]
