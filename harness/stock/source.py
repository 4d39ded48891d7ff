"""The user's clone of this repository, and the change that an update brings."""

from __future__ import annotations

import shutil
import subprocess
from pathlib import Path

from harness.vm.machines import REPOSITORY

# The folder beside the clone that contains the newest release.
RELEASE = "release"
# A new module in the images of both the relay and the operator.
NEW_MODULE = "uinputrelay.updated"
UPDATE = "install -m 644 /dev/null packages/uinputrelay/src/uinputrelay/updated.py"


def copy(folder: Path) -> None:
    """Copy the files of this checkout that git does not ignore."""
    command = ["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"]
    for name in subprocess.check_output(command, cwd=REPOSITORY, text=True).split("\0"):
        if (REPOSITORY / name).is_file():
            (folder / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(REPOSITORY / name, folder / name, follow_symlinks=False)
