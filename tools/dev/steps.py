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
    """Run one step; print one line with its duration, and its output only if it fails."""
    done = attempt(title, command)
    if done.returncode:
        print(done.stdout, file=sys.stderr)
        fail(f"{title} failed: {' '.join(command)} exited with status {done.returncode}")


def attempt(title: str, command: Sequence[str]) -> subprocess.CompletedProcess[str]:
    """Run one step, print one line with its duration, and return its status and output."""
    _continue_line(f"dev: {title} ... ")
    start = time.monotonic()
    try:
        done = capture(command)
        if _is_locked(done):
            _continue_line("waiting until another program has finished with apt ... ")
        while _is_locked(done) and time.monotonic() - start < _APT_WAIT:
            time.sleep(2)
            done = capture(command)
    finally:
        print(f"{time.monotonic() - start:.0f} s", file=sys.stderr, flush=True)
    return done


def _is_locked(done: subprocess.CompletedProcess[str]) -> bool:
    return done.returncode != 0 and _APT_LOCKED in done.stdout


def _continue_line(text: str) -> None:
    print(text, end="", file=sys.stderr, flush=True)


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
