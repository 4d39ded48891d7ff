"""Reads single keys from the terminal without Enter, on Unix and on Windows."""

from __future__ import annotations

import os
import sys
from types import TracebackType

if sys.platform == "win32":
    import msvcrt

    class Keyboard:
        """A context manager that reads key presses from the Windows console without Enter."""

        def __enter__(self) -> Keyboard:
            return self

        def __exit__(self, *_: object) -> None:
            """Do nothing, because entering the context has not changed the console's mode."""

        def read(self) -> str:
            """Return the characters that were typed since the last call, without waiting."""
            typed = ""
            while msvcrt.kbhit():
                key = msvcrt.getwch()
                if key == "\x03":
                    raise KeyboardInterrupt
                if key in "\x00\xe0":  # the first half of an arrow or function key
                    msvcrt.getwch()
                    continue
                typed += key
            return typed

else:
    import select
    import termios
    import tty

    class Keyboard:
        """A context manager that reads key presses from a Unix terminal without Enter.

        Ctrl-C still interrupts the program.
        """

        def __enter__(self) -> Keyboard:
            self._mode = termios.tcgetattr(sys.stdin)
            tty.setcbreak(sys.stdin)
            return self

        def __exit__(
            self,
            kind: type[BaseException] | None,
            error: BaseException | None,
            trace: TracebackType | None,
        ) -> None:
            termios.tcsetattr(sys.stdin, termios.TCSADRAIN, self._mode)

        def read(self) -> str:
            """Return the characters that were typed since the last call, without waiting."""
            if not select.select([sys.stdin], [], [], 0)[0]:
                return ""
            typed = os.read(sys.stdin.fileno(), 64).decode(errors="ignore")
            # Arrow and function keys send a sequence that starts with Escape.
            return "" if typed.startswith("\x1b") else typed
