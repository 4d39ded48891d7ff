"""Run the main function of a developer's program."""

from __future__ import annotations

import os
import select
import sys
from collections.abc import Callable
from typing import NoReturn

INTERRUPTED = 130  # the status of a shell after Ctrl-C
_PIPE_CLOSED = 141  # the status of a shell after SIGPIPE


def run(main: Callable[[], int]) -> NoReturn:
    """Exit with the status that `main` returns. Ctrl-C and `| head` print no traceback."""
    try:
        status = main()
        sys.stdout.flush()
    except KeyboardInterrupt:
        print("stopped", file=sys.stderr)
        status = INTERRUPTED
    except BrokenPipeError:
        # The error can also come from a socket, such as the one to a guest that has died.
        if not _is_output_closed():
            raise
        # Python flushes the output again when it exits (the note on SIGPIPE in `signal`).
        os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())
        status = _PIPE_CLOSED
    sys.exit(status)


def _is_output_closed() -> bool:
    """Return whether the standard output is a pipe whose reader has gone; see poll(2)."""
    poll = select.poll()
    poll.register(sys.stdout, select.POLLERR)
    return bool(poll.poll(0))
