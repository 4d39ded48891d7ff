"""Run shellcheck on every shell script of the repository: `python -m tools.shell_scripts`."""

from __future__ import annotations

import re
import subprocess
from pathlib import Path

from tools import conda

_SHEBANG = re.compile(rb"#![^\n]*\b(ba|da)?sh\b")


def scripts(repository: Path) -> list[Path]:
    """Return the files that git does not ignore, if their suffix or first line names a shell."""
    command = ["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"]
    listed = subprocess.run(command, cwd=repository, check=True, capture_output=True, text=True)
    return [Path(name) for name in listed.stdout.split("\0") if _is_script(repository / name)]


def _is_script(path: Path) -> bool:
    if not path.is_file():
        return False
    with path.open("rb") as file:
        return path.suffix == ".sh" or bool(_SHEBANG.match(file.read(100)))


if __name__ == "__main__":
    # The parts of ./install share their variables, so shellcheck checks them through ./install,
    # which sources them, and not one by one.
    whole = [script for script in scripts(Path()) if not script.match("deploy/installer/*.sh")]
    conda.run("shellcheck", ["--external-sources", "--check-sourced", *whole])
