"""Print the progress of slow tasks."""

from __future__ import annotations

import os
import sys
import threading
import time
from types import TracebackType
from typing import Protocol, Self

_INTERVAL = 5.0
# Seconds between two status lines, in a log and on a terminal.
_LOG_INTERVAL = 60.0
_TERMINAL_INTERVAL = 2.0
_start = time.monotonic()


class Log(Protocol):
    """A function that prints one line."""

    def __call__(self, line: str, /) -> None: ...


def to_stderr(line: str) -> None:
    """Print a line to stderr."""
    # Write the text and its newline in one piece, because several threads print.
    print(f"{line}\n", end="", file=sys.stderr, flush=True)


def print_progress(text: str) -> None:
    """Print a line to stderr with the seconds since the start of the program."""
    to_stderr(f"[lab {time.monotonic() - _start:6.1f}s] {text}")


def elapsed(seconds: float) -> str:
    """Format a duration: `8s`, `3m05s`."""
    minutes, rest = divmod(int(seconds), 60)
    return f"{minutes}m{rest:02d}s" if minutes else f"{rest}s"


def time_left(begin: float, done: float, total: float) -> str:
    """Return `, about 3 min left` for work that began at `begin` (`time.monotonic()`).

    The text is empty if the total is unknown, and before a fiftieth is done.
    """
    if not total / 50 < done <= total:
        return ""
    passed = time.monotonic() - begin
    seconds = passed * (total - done) / done
    return (
        f", about {seconds / 60:.0f} min left" if seconds > 90 else f", about {seconds:.0f} s left"
    )


class StatusLine:
    """A line on stderr that says what is still running.

    On a terminal, each line replaces the previous one. `interval` is the time in seconds that the
    caller should leave between two lines.
    """

    _ERASE = "\r\x1b[K"

    def __init__(self) -> None:
        self._is_terminal = sys.stderr.isatty() and os.environ.get("TERM") != "dumb"
        self.interval = _TERMINAL_INTERVAL if self._is_terminal else _LOG_INTERVAL

    def show(self, text: str) -> None:
        """Print the line."""
        if not self._is_terminal:
            to_stderr(text)
            return
        # A line that wraps could not be replaced. A terminal without a size reports 0 columns.
        columns = os.get_terminal_size(sys.stderr.fileno()).columns or 80
        print(self._ERASE + text[: columns - 1], end="", file=sys.stderr, flush=True)

    def erase(self) -> None:
        """Remove the line from a terminal, so that other output can follow."""
        if self._is_terminal:
            print(self._ERASE, end="", file=sys.stderr, flush=True)


class Progress:
    """A context manager that prints `title: detail (elapsed)` regularly while its block runs.

    It prints at the start and then every `interval` seconds. `detail` can be set at any time and
    from any thread. `outcome` is printed at the end.
    """

    def __init__(self, title: str, log: Log = to_stderr, interval: float = _INTERVAL) -> None:
        self.title = title
        self.detail = "starting"
        self.outcome = "done"
        self._log = log
        self._interval = interval
        self._begin = time.monotonic()
        self._done = threading.Event()
        self._thread = threading.Thread(target=self._run, name=f"progress {title}", daemon=True)

    def __enter__(self) -> Self:
        self._thread.start()
        return self

    def __exit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        trace: TracebackType | None,
    ) -> None:
        self._done.set()
        self._thread.join()
        outcome = self.outcome if error is None else "failed"
        self._log(f"{self.title}: {outcome} ({elapsed(time.monotonic() - self._begin)})")

    def _run(self) -> None:
        while True:
            self._log(f"{self.title}: {self.detail} ({elapsed(time.monotonic() - self._begin)})")
            if self._done.wait(self._interval):
                return
