"""Ask git about this repository."""

from __future__ import annotations

import json
import os
import subprocess
from pathlib import Path

from tools import cache

ROOT = Path(__file__).parents[2]
# The oldest release that a test reads from the history.
_OLDEST_RELEASE = "9ec6a35"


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


def is_clone() -> bool:
    """Return whether this folder belongs to a git repository. git need not be installed yet."""
    folders = (ROOT, *ROOT.parents)
    return "GIT_DIR" in os.environ or any((folder / ".git").exists() for folder in folders)


def not_a_clone() -> str:
    """Return the message for a command that needs git in a folder without a repository."""
    return f'this command uses git, but {ROOT} has no .git; get the source with "git clone"'


def lacks_the_releases() -> bool:
    """Return whether this is a shallow clone whose history does not reach back to the releases."""
    is_shallow = output("rev-parse", "--is-shallow-repository") == "true"
    return is_shallow and read("cat-file", "-e", _OLDEST_RELEASE) is None


def trust_clone() -> None:
    """Let every git that this process starts accept the clone, even if another user owns it.

    git distrusts such a repository because its settings can run programs. Whoever starts `./dev`
    already runs the programs of this clone. The setting is in a file, because `git clone` does not
    pass settings from the environment on to the process that reads the source.
    """
    system = os.environ.get("GIT_CONFIG_SYSTEM", "/etc/gitconfig")
    paths = (system, ROOT, ROOT / ".git")
    # git reads a quoted value with the same escapes as JSON.
    included, *trusted = (json.dumps(str(path), ensure_ascii=False) for path in paths)
    lines = ["[include]", f"path = {included}", "[safe]"]
    lines += [f"directory = {path}" for path in trusted]
    text = "\n".join([*lines, ""])
    folder = cache.entry(f"git-{cache.key(text)}", lambda new: _write(new / "config", text))
    os.environ["GIT_CONFIG_SYSTEM"] = str(folder.absolute() / "config")


def _write(file: Path, text: str) -> None:
    file.write_text(text)
