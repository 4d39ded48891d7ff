"""One result of a check, as `kubectl bluetooth doctor` prints it."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Literal

# Only "problem" changes the exit status. "warning" is about something that works for now. "not
# visible here" means that the check could not be made.
Status = Literal["ok", "problem", "warning", "not visible here"]


@dataclass(frozen=True)
class Finding:
    """The result of one check: a status, a message, and optionally a command for the user."""

    status: Status
    text: str
    # A shell command that solves the problem or shows more about it. Empty if there is none.
    command: str = ""
