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


class Unchecked(Finding):
    """The result of a check that could not run. Its text begins with the name of the check."""

    @classmethod
    def of(cls, topic: str, cause: object) -> Unchecked:
        """Return the finding for the check `topic`."""
        return cls("not visible here", f"{topic}: {cause}")

    @property
    def topic(self) -> str:
        """The name of the check, such as "Feature gates"."""
        return self.text.partition(": ")[0]
