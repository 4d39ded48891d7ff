"""The file that pins the Python packages of every check. `./dev nox -s lock` writes it."""

from __future__ import annotations

import os
from pathlib import Path

FILE = Path(__file__).parents[1] / "requirements-dev.txt"


def is_ignored() -> bool:
    """Return whether UNLOCKED is set, so that the checks use the newest allowed versions."""
    return bool(os.environ.get("UNLOCKED"))


def for_uv() -> dict[str, str]:
    """Return the variables with which uv installs and builds with the pinned versions."""
    # Pass the file as a URL, because uv splits these variables at spaces and a URL contains none.
    names = () if is_ignored() else ("UV_CONSTRAINT", "UV_BUILD_CONSTRAINT")
    return dict.fromkeys(names, FILE.as_uri())
