"""Repeats a call that fails in the middle of a command, as while the API server restarts.

A switch that gave up between its stop and its start would leave both programs stopped.
"""

from __future__ import annotations

import time
from collections.abc import Callable
from typing import TypeVar

from ..terminal import Terminal
from .kubectl import KubectlError

INTERVAL = 2.0  # seconds
# The reasons with which the API server refuses a request for good (metav1.StatusReason). kubectl
# names no reason if the server cannot be reached.
_REFUSALS = ("BadRequest", "Forbidden", "Invalid", "NotFound")
_Result = TypeVar("_Result")


def outlast(
    terminal: Terminal, end: float, call: Callable[[], _Result], *, is_read: bool = False
) -> _Result:
    """Repeat a call of kubectl until it succeeds, and return its result.

    Raises the last KubectlError once `time.monotonic()` has reached `end`. A write that the API
    server refuses at the first attempt is not repeated. Any other refusal is, because a server that
    is starting answers "Forbidden" until it has loaded the roles.
    """
    has_failed = False
    while True:
        try:
            return call()
        except KubectlError as error:
            is_refused = error.reason in _REFUSALS and not (is_read or has_failed)
            if is_refused or time.monotonic() >= end:
                raise
            if not has_failed:
                terminal.say(f"{error}\nTrying again.")
            has_failed = True
        terminal.wait()
        time.sleep(INTERVAL)
