"""Run the steps of the set-up, and say how each has ended."""

from __future__ import annotations

import os
import subprocess
import sys
import time
from collections.abc import Sequence
from typing import NoReturn

# The error message of apt while another program uses it. apt's option DPkg::Lock::Timeout does not
# wait for the lock of `apt-get update`.
_APT_LOCKED = "Could not get lock"
_APT_WAIT = 600.0  # seconds


def log(text: str) -> None:
    """Print progress to stderr, so that stdout has only the output of the command."""
    print(f"dev: {text}", file=sys.stderr, flush=True)


def fail(text: str) -> NoReturn:
    """Exit with status 1 and a message."""
    raise SystemExit(f"dev: {text}")


def run(title: str, command: Sequence[str]) -> None:
    """Run one step; print its duration, and its output only if it fails."""
    log(f"{title} ...")
    start = time.monotonic()
    done = capture(command)
    if done.returncode and _APT_LOCKED in done.stdout:
        log("waiting until another program, such as unattended-upgrades, has finished with apt ...")
    while done.returncode and _APT_LOCKED in done.stdout and time.monotonic() - start < _APT_WAIT:
        time.sleep(2)
        done = capture(command)
    if done.returncode:
        print(done.stdout, file=sys.stderr)
        fail(f"{title} failed: {' '.join(command)} exited with status {done.returncode}")
    log(f"{title}: {time.monotonic() - start:.0f} s")


def capture(command: Sequence[str]) -> subprocess.CompletedProcess[str]:
    """Run a command and return its status and output."""
    return subprocess.run(
        command,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        errors="replace",
        env={**os.environ, "DEBIAN_FRONTEND": "noninteractive", "LC_ALL": "C.UTF-8"},
        check=False,
    )
