"""How long a command waits for the operator: it says so after seconds, and then gives up."""

from __future__ import annotations

import time

from ..problem import UNFINISHED, Problem
from . import Terminal

# Seconds. An operator answers in less than one, and a restarted one on a Raspberry Pi within 30.
SAY_AFTER = 5.0
GIVE_UP_AFTER = 45.0
_DOCTOR = '"kubectl bluetooth doctor" says why.'


class OperatorTimeout:
    """`then` says what becomes of the user's wish if the command gives up."""

    def __init__(self, terminal: Terminal, then: str = "") -> None:
        self._terminal = terminal
        self._then = then
        self._since: float | None = None
        self._has_said = False

    def check(self, is_answered: bool) -> None:
        """Call this often. Raises Problem if there was no answer for too long."""
        now = time.monotonic()
        if is_answered or self._since is None:
            self._since = None if is_answered else now
            self._has_said = False
        elif now - self._since >= GIVE_UP_AFTER:
            raise Problem(f"The operator does not answer. {self._then}{_DOCTOR}", UNFINISHED)
        elif now - self._since >= SAY_AFTER and not self._has_said:
            self._terminal.say(f"Waiting for the operator, which does not answer. {_DOCTOR}")
            self._has_said = True
