"""Limits how long a command waits for the operator: it warns first, and later gives up."""

from __future__ import annotations

import time

from ..problem import UNFINISHED, Problem
from . import Terminal

# Both are in seconds. A running operator answers in less than one second, and an operator that
# restarts on a Raspberry Pi within 30.
SAY_AFTER = 5.0
GIVE_UP_AFTER = 45.0
_DOCTOR = '"kubectl bluetooth doctor" says why.'


class OperatorTimeout:
    """A timer that warns the user, and later ends the command, if the operator does not answer.

    `then` is a sentence for the final error message. It says what happens to the requested change
    after the command has given up.
    """

    def __init__(self, terminal: Terminal, then: str = "") -> None:
        self._terminal = terminal
        self._then = then
        self._since: float | None = None
        self._has_said = False

    def check(self, is_answered: bool) -> None:
        """Record whether the operator has answered, and react if it has been silent for too long.

        Call this repeatedly while waiting. It prints one warning after `SAY_AFTER` seconds without
        an answer, and raises Problem after `GIVE_UP_AFTER` seconds. An answer resets the timer.
        """
        now = time.monotonic()
        if is_answered or self._since is None:
            self._since = None if is_answered else now
            self._has_said = False
        elif now - self._since >= GIVE_UP_AFTER:
            raise Problem(f"The operator does not answer. {self._then}{_DOCTOR}", UNFINISHED)
        elif now - self._since >= SAY_AFTER and not self._has_said:
            self._terminal.say(f"Waiting for the operator, which does not answer. {_DOCTOR}")
            self._has_said = True
