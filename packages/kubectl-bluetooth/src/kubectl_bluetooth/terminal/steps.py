"""Prints and runs the steps of a command that changes workloads."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence

from ..model.text import readable
from . import Terminal

# One step of a plan: its description for the user, and the function that carries it out.
Step = tuple[str, Callable[[], object]]
DRY_RUN = "Nothing was changed, because of --dry-run."


def show(terminal: Terminal, steps: Sequence[Step], notes: Iterable[str] = ()) -> None:
    """Print the descriptions of the planned changes with `show_texts`."""
    show_texts(terminal, [text for text, _ in steps], notes)


def show_texts(terminal: Terminal, texts: Sequence[str], notes: Iterable[str] = ()) -> None:
    """Print the planned changes as a numbered list, and then the notes.

    If there are no changes, print only that nothing has to be changed.
    """
    if not texts:
        terminal.result("Nothing has to be changed.")
        return
    for number, text in enumerate(texts, 1):
        terminal.result(f"{number:2}. {readable(text)}.")
    for note in notes:
        terminal.result(note if note.startswith(" ") else readable(note))


def run(steps: Iterable[Step]) -> None:
    """Carry out the steps of a plan, one after another."""
    for _, action in steps:
        action()
