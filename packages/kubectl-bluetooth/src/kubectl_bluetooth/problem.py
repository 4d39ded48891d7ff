"""The exit statuses of the commands, and the error that ends a command with one of them."""

from __future__ import annotations

OK = 0
FAILED = 1  # kubectl or the API server reported an error
USAGE = 2  # the arguments are wrong; argparse uses this status too
# The command has not reached its goal: for example, nothing was paired or unpaired, or doctor has
# found a problem.
UNFINISHED = 3
INTERRUPTED = 130  # Ctrl-C: 128 + SIGINT


class Problem(Exception):  # noqa: N818 - the message is for the user
    """An error that ends the command with a message for the user and an exit status."""

    def __init__(self, message: str, status: int = FAILED) -> None:
        super().__init__(message)
        self.status = status
