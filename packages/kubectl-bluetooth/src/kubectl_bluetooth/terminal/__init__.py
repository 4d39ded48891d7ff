"""Prints progress to stderr and results to stdout, so that `pair > claim.yaml` works.

`rich` is imported when it is needed, because that takes longer than everything before it.
"""

from __future__ import annotations

import shutil
import sys
from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack, contextmanager
from typing import TYPE_CHECKING

from ..problem import UNFINISHED, Problem
from .keyboard import Keyboard

if TYPE_CHECKING:
    from rich.console import Console, RenderableType
    from rich.live import Live

    from ..shared.finding import Finding

WAITING = "Asking the cluster ..."
NARROW, UNLIMITED = 80, 10_000  # columns


class Terminal:
    """The terminal of the user, or the files and pipes that replace it.

    Each line passes through `runnable`, which adapts its kubectl commands to this user.
    """

    def __init__(self, runnable: Callable[[str], str] = str) -> None:
        self.runnable = runnable
        self._consoles: dict[bool, Console] = {}
        self._live: Live | None = None
        self._keyboard: Keyboard | None = None
        self._waiting = False

    @property
    def interactive(self) -> bool:
        """Whether the user can see changing text and press keys."""
        is_terminal = sys.stdin.isatty() and sys.stderr.isatty()
        return is_terminal and not self._console(stderr=True).is_dumb_terminal

    @property
    def width(self) -> int:
        """The columns that `result` has."""
        return self._console(stderr=False).width

    def wait(self) -> None:
        """Show at once that the program is running. The next output replaces the text."""
        if sys.stderr.isatty():
            print(WAITING, end="", file=sys.stderr, flush=True)
            self._waiting = True

    def ready(self) -> None:
        """Remove the text of `wait`."""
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
        """Print the text of a finding to stdout, and its command in the next line."""
        self.result(finding.text)
        if finding.command:
            self.result(f"    {finding.command}")

    def _print(self, console: Console, content: RenderableType, style: str) -> None:
        # A command must stay on one line, or it could not be copied. The terminal wraps it.
        is_command = isinstance(content, str) and content.startswith(("kubectl ", "    "))
        adapted = self.runnable(content) if isinstance(content, str) else content
        console.print(adapted, style=style or None, soft_wrap=is_command)

    def plain_table(self, rows: Sequence[Sequence[str]]) -> bool:
        """Print a table without loading `rich`. Returns False unless it is ASCII and fits."""
        widths = [max(map(len, column)) for column in zip(*rows, strict=True)]
        lines = ["  ".join(map(str.ljust, row, widths)) for row in rows]
        room = shutil.get_terminal_size().columns if sys.stdout.isatty() else UNLIMITED
        fits = max(len(lines[0]), NARROW) <= room and all(map(str.isascii, lines))
        if fits:
            self.ready()
            print(*lines, sep="\n", flush=True)
        return fits

    def confirm(self, question: str, instead: str) -> bool:
        """Ask for yes or no. Without a terminal, raise Problem with what to do `instead`."""
        if not self.interactive:
            raise Problem(f"Nothing was changed. {instead}", UNFINISHED)
        return self.ask(f"{question} [y/N]").lower() in ("y", "yes")

    def ask(self, question: str) -> str:
        """Read a line. The question goes to stderr, because stdout can be a file."""
        self.ready()
        print(question, end=" ", file=sys.stderr, flush=True)
        return sys.stdin.readline().strip()

    def show(self, content: RenderableType) -> None:
        """Replace the changing text below the lines. Does nothing outside of `live`."""
        if self._live is not None:
            self._live.update(content, refresh=True)

    def read(self) -> str:
        """Return the keys that were pressed since the last call; outside of `live` none."""
        return self._keyboard.read() if self._keyboard is not None else ""

    def _console(self, *, stderr: bool) -> Console:
        if stderr not in self._consoles:
            from rich.console import Console

            stream = sys.stderr if stderr else sys.stdout
            # Other programs read whole lines, and break them themselves.
            width = None if stream.isatty() else UNLIMITED
            self._consoles[stderr] = Console(
                stderr=stderr, width=width, highlight=False, markup=False, emoji=False
            )
        return self._consoles[stderr]

    @contextmanager
    def live(self) -> Iterator[None]:
        """Within this context `show` and `read` work, if the terminal is interactive."""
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
