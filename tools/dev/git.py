"""Ask git about this repository."""

from __future__ import annotations

import subprocess
from pathlib import Path

ROOT = Path(__file__).parents[2]


def read(*arguments: str) -> bytes | None:
    """Return the output of git, or None if it fails."""
    # The tests run as root, and git does not read another user's repository without this setting.
    command = ["git", "-c", f"safe.directory={ROOT}", "--no-optional-locks", *arguments]
    try:
        return subprocess.run(command, cwd=ROOT, capture_output=True, check=True).stdout
    except (OSError, subprocess.CalledProcessError):
        return None


def output(*arguments: str) -> str:
    """Return the output of git as a text, which is empty if git fails."""
    return (read(*arguments) or b"").decode(errors="replace").strip()
