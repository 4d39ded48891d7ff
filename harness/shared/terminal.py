"""Run a program on a pseudo-terminal, press keys, and read what it prints, as a person does."""

from __future__ import annotations

import fcntl
import os
import pty
import re
import select
import struct
import subprocess
import sys
import termios
import time
from collections.abc import Mapping
from pathlib import Path
from types import TracebackType
from typing import Self

# This program starts the command. It opens the terminal, which makes that the controlling terminal,
# so that Ctrl-C becomes SIGINT. It also restores the default action of SIGINT: a shell makes its
# background commands ignore that signal, and the tests may run as such a command.
_START = (
    "import os, signal, sys; os.open(os.ttyname(0), os.O_RDWR);"
    "signal.signal(signal.SIGINT, signal.SIG_DFL);"
    "os.execvp(sys.argv[1], sys.argv[1:])"
)


class Terminal:
    """A program that runs on its own pseudo-terminal. The context manager ends it.

    `output` is a file for the standard output, as with `>` in a shell. `timeout` is the number of
    seconds to wait for a text. The end of the program may take twice as long.
    """

    def __init__(
        self,
        *command: str,
        environment: Mapping[str, str],
        columns: int = 80,
        output: Path | None = None,
        timeout: float = 50.0,
    ) -> None:
        self.text = ""
        self._timeout = timeout
        self._terminal, other = pty.openpty()
        fcntl.ioctl(other, termios.TIOCSWINSZ, struct.pack("HHHH", 30, columns, 0, 0))
        stdout = other if output is None else os.open(output, os.O_WRONLY | os.O_CREAT | os.O_TRUNC)
        self._process = subprocess.Popen(
            [sys.executable, "-c", _START, *command],
            stdin=other,
            stdout=stdout,
            stderr=other,
            start_new_session=True,
            env={"TERM": "xterm-256color", "LANG": "C.UTF-8", **environment},
        )
        for descriptor in {other, stdout}:
            os.close(descriptor)

    def __enter__(self) -> Self:
        return self

    def __exit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        trace: TracebackType | None,
    ) -> None:
        self._process.kill()
        self._process.wait()
        os.close(self._terminal)

    @property
    def plain(self) -> str:
        """Everything that was printed, without escape sequences."""
        return re.sub(r"\x1b\[[0-9;?]*[A-Za-z]", "", self.text)

    def expect(self, pattern: str) -> re.Match[str]:
        """Read until the output matches the regular expression `pattern`, and return the match.

        Each run of white space in the output counts as one space.
        """
        end = time.monotonic() + self._timeout
        while not (found := re.search(pattern, re.sub(r"\s+", " ", self.plain))):
            assert self._read(end), f"no {pattern!r} in the output: {self.plain}"
        return found

    def press(self, keys: str) -> None:
        """Press these keys."""
        os.write(self._terminal, keys.encode())

    def finish(self) -> int:
        """Read the rest of the output and return the exit status."""
        end = time.monotonic() + 2 * self._timeout
        while self._read(end):
            pass
        # A longer wait would return a status without the output that belongs to it.
        return self._process.wait(max(0.0, end - time.monotonic()))

    def _read(self, end: float) -> bool:
        """Read more output. Returns False after the end of the program, or at the time `end`."""
        seconds = max(0.0, end - time.monotonic())
        if not select.select([self._terminal], [], [], seconds)[0]:
            return False
        try:
            self.text += os.read(self._terminal, 65536).decode(errors="replace")
        except OSError:  # Linux reports the end of the program as an error (EIO)
            return False
        return True
