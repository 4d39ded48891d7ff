"""Dropping privileges, tested in a process of its own."""

from __future__ import annotations

import resource
import subprocess
import sys

PROGRAM = """
import ctypes
from pathlib import Path
from uinputrelay._handover import privileges
privileges.raise_file_limit()
status, limits = Path("/proc/self/status"), Path("/proc/self/limits")
privileges.drop()
print(ctypes.CDLL(None).prctl(3, 0, 0, 0, 0))  # PR_GET_DUMPABLE
print(status.read_text(), limits.read_text(), sep="\\n")
"""


def test_no_capability_is_left() -> None:
    result = subprocess.run([sys.executable, "-c", PROGRAM], check=True, capture_output=True)
    dumpable, *lines = result.stdout.decode().splitlines()
    status = dict(line.split(":\t", 1) for line in lines if ":\t" in line)
    for name in ("CapInh", "CapPrm", "CapEff", "CapAmb"):
        assert int(status[name], 16) == 0, name
    assert (status["NoNewPrivs"], dumpable) == ("1", "0")


def test_the_limit_of_open_files_is_the_hard_limit() -> None:
    result = subprocess.run([sys.executable, "-c", PROGRAM], check=True, capture_output=True)
    _, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    files = next(n for n in result.stdout.decode().splitlines() if n.startswith("Max open files"))
    assert files.split()[3:5] == [str(hard), str(hard)]
