"""One result of a check, as `kubectl bluetooth doctor` prints it."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Literal

# Only a problem changes the exit status. A warning is about something that works for now.
Status = Literal["ok", "problem", "warning", "not visible here"]


@dataclass(frozen=True)
class Finding:
    """One result, and the command that solves the problem or shows more about it."""

    status: Status
    text: str
    command: str = ""
