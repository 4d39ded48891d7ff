"""One result of a check of `doctor`, and the commands that several results advise."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Literal

Status = Literal["ok", "problem", "warning", "not visible here"]
# The findings recommend this script, because it keeps the installed components and refuses an
# installation that it did not make. Applying deploy/install.yaml would remove the components, and
# with the component encrypted-keys also the key that encrypts the bonds.
INSTALL = "sudo ./install"
INSTALL_AGAIN = "Install again in the way that you did before, such as:"
REBUILD = "sudo ./install --rebuild"
FROM_OUTSIDE = "kubectl bluetooth doctor"


@dataclass(frozen=True)
class Finding:
    """One result of a check, with a command that solves the problem or shows more about it."""

    status: Status
    text: str
    command: str = ""


def ok(text: str) -> Finding:
    """Return a finding about something that was checked and is fine."""
    return Finding("ok", text)


def not_visible(text: str, command: str = "") -> Finding:
    """Return a finding about something that cannot be checked from where `doctor` runs."""
    return Finding("not visible here", text, command)


def problem_finding(text: str, command: str) -> Finding:
    """Return a finding about a problem, with a command that solves it or shows more about it."""
    return Finding("problem", text, command)
