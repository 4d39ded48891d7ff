"""Prints to the user's terminal, asks questions, and shows a display that updates in place.

Progress goes to stderr and results go to stdout, so that `pair > claim.yaml` works.

`rich` is imported only when it is needed, because its import takes longer than all that the plugin
does before.
"""

from __future__ import annotations

import shutil
import sys
from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack, contextmanager
from typing import TYPE_CHECKING

from ..model.text import without_controls
from ..problem import UNFINISHED, Problem
from .keyboard import Keyboard

if TYPE_CHECKING:
    from rich.console import Console, RenderableType
    from rich.live import Live

    from ..model.finding import Finding

WAITING = "Asking the cluster ..."
# A terminal with fewer columns than this gets a narrow layout.
NARROW = 80
# The width of output to a file or a pipe, in columns.
UNLIMITED = 10_000


class Terminal:
    """Prints to the user's terminal and reads from it, or uses the files and pipes in its place.

    Each printed line passes through the function `runnable`, which adapts the kubectl commands in
    the line so that this user can run them, for example by adding --context.
    """

    def __init__(self, runnable: Callable[[str], str] = str) -> None:
        self.runnable = runnable
        self._consoles: dict[bool, Console] = {}
        self._live: Live | None = None
        self._keyboard: Keyboard | None = None
        self._waiting = False

    @property
    def interactive(self) -> bool:
        """Whether stdin and stderr are a terminal that can show changing text and read keys."""
        is_terminal = sys.stdin.isatty() and sys.stderr.isatty()
        return is_terminal and not self._console(stderr=True).is_dumb_terminal

    @property
    def is_piped(self) -> bool:
        """Whether the results go to a file or to another program, and not to a person."""
        return not sys.stdout.isatty()

    @property
    def width(self) -> int:
        """The number of columns that are available for output on stdout."""
        return self._console(stderr=False).width

    def wait(self) -> None:
        """Show "Asking the cluster ..." on a terminal, until the next output replaces it.

        The function returns at once. The text shows the user that the command is running.
        """
        if sys.stderr.isatty() and not self._waiting:
            print(WAITING, end="", file=sys.stderr, flush=True)
            self._waiting = True

    def ready(self) -> None:
        """Erase the text "Asking the cluster ...", if `wait` has printed it."""
        if self._waiting:
            print(f"\r{' ' * len(WAITING)}\r", end="", file=sys.stderr, flush=True)
            self._waiting = False

    def say(self, text: str, style: str = "") -> None:
        """Print a line to stderr."""
        self.ready()
        self._print(self._console(stderr=True), text, style)

    def result(self, content: RenderableType, style: str = "") -> None:
        """Print a line or a table to stdout."""
        self.ready()
        self._print(self._console(stderr=False), content, style)

    def finding(self, finding: Finding) -> None:
        """Print the result of a check to stdout: its message, and then any suggested command."""
        self.result(finding.text)
        if finding.command:
            self.result(f"    {finding.command}")

    def _print(self, console: Console, content: RenderableType, style: str) -> None:
        if not isinstance(content, str):
            console.print(content, style=style or None)
            return
        for line in without_controls(content).split("\n"):
            # A command must stay on one line, or it could not be copied. The terminal wraps it.
            is_command = line.startswith(("kubectl ", "    "))
            console.print(self.runnable(line), style=style or None, soft_wrap=is_command)

    def plain_table(self, rows: Sequence[Sequence[str]]) -> bool:
        """Print a table without the slow import of `rich`, and return whether it was printed.

        Nothing is printed if the table is not ASCII or does not fit, or if the terminal is narrow.
        """
        widths = [max(map(len, column)) for column in zip(*rows, strict=True)]
        lines = ["  ".join(map(str.ljust, row, widths)) for row in rows]
        room = shutil.get_terminal_size().columns if sys.stdout.isatty() else UNLIMITED
        fits = max(len(lines[0]), NARROW) <= room and all(map(str.isascii, lines))
        if fits:
            self.ready()
            print(*lines, sep="\n", flush=True)
        return fits

    def confirm(self, question: str, instead: str) -> bool:
        """Ask a yes-or-no question, and return whether the user has answered yes.

        Without an interactive terminal, raise Problem with the advice `instead`, such as "Add
        --yes."
        """
        if not self.interactive:
            raise Problem(f"Nothing was changed. {instead}", UNFINISHED)
        return self.ask(f"{question} [y/N]").lower() in ("y", "yes")

    def ask(self, question: str) -> str:
        """Print a question, and return the line that the user types.

        The question goes to stderr, because stdout can be a file.
        """
        self.ready()
        print(without_controls(question), end=" ", file=sys.stderr, flush=True)
        return sys.stdin.readline().strip()

    def show(self, content: RenderableType) -> None:
        """Replace the text that updates in place below the printed lines with `content`.

        This has no effect outside of a `with terminal.live()` block on an interactive terminal.
        """
        if self._live is not None:
            self._live.update(content, refresh=True)

    def read(self) -> str:
        """Return the keys pressed since the last call, without waiting; empty outside of `live`."""
        return self._keyboard.read() if self._keyboard is not None else ""

    def _console(self, *, stderr: bool) -> Console:
        if stderr not in self._consoles:
            from rich.console import Console

            stream = sys.stderr if stderr else sys.stdout
            # Do not wrap lines in a file or a pipe, because other programs read whole lines.
            width = None if stream.isatty() else UNLIMITED
            self._consoles[stderr] = Console(
                stderr=stderr, width=width, highlight=False, markup=False, emoji=False
            )
        return self._consoles[stderr]

    @contextmanager
    def live(self) -> Iterator[None]:
        """Enable the live display (`show`) and single key presses (`read`) within the context.

        The context has no effect if the terminal is not interactive.
        """
        self.ready()
        if not self.interactive:
            yield
            return
        from rich.live import Live

        with ExitStack() as stack:
            self._keyboard = stack.enter_context(Keyboard())
            live = Live(console=self._console(stderr=True), auto_refresh=False, transient=True)
            self._live = stack.enter_context(live)
            try:
                yield
            finally:
                self._live = self._keyboard = None
