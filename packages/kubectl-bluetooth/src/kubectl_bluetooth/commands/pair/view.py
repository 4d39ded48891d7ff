"""Draws the state of a pairing: the devices, the question, the passkey and the time left."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field

from rich.console import Console, ConsoleOptions, RenderResult
from rich.text import Text

from ...model.kinds.pairing_requests import Request
from ...terminal.tables import device_table
from .dialog import Dialog, Question, in_use, question
from .digits import large

_TITLES = ("KEY", "NAME", "ADDRESS", "KIND", "SIGNAL", "HEARD")


@dataclass(frozen=True)
class PairingView:
    """The live display of a pairing in the terminal, which `rich` can render."""

    request: Request
    dialog: Dialog
    # The seconds until the window closes, or None if it has not opened yet.
    remaining: float | None = None
    # The seconds since each device was first seen, by address.
    ages: Mapping[str, float] = field(default_factory=dict)

    def __rich_console__(self, console: Console, options: ConsoleOptions) -> RenderResult:
        """Yield the passkey, the question, the time left and the table of devices, as they apply.

        The devices come last, because a terminal with few lines cuts off the end.
        """
        asked = question(self.request)
        if self.request.digits:
            pixel = "#" if options.ascii_only else "\N{FULL BLOCK}"
            yield Text(f"\n{large(self.request.digits, options.max_width, pixel)}\n", "bold")
        if self.request.digits and self.request.entered is not None:
            yield Text(f"{self.request.entered} of {len(self.request.digits)} digits typed")
        if asked is not Question.NOTHING:
            yield Text(asked.value, "bold")
        if asked in (Question.NUMBER, Question.PIN):
            yield Text(f"> {self.dialog.typed}_", "bold")
        yield Text(self._time(), "dim")
        if asked is Question.DEVICE:
            for device in self.request.seen:
                if device.used_on:
                    yield Text(in_use(device.address, device.used_on), "bold")
            yield device_table(options.max_width, _TITLES, self._rows())

    def _rows(self) -> Iterator[tuple[str, ...]]:
        for device in self.request.seen:
            age = f"{self.ages.get(device.address, 0):.0f} s ago"
            texts = (device.name, device.address, device.kind, device.signal, age)
            yield (self.dialog.keys.get(device.address, ""), *(text or "-" for text in texts))

    def _time(self) -> str:
        """Return the sentence that says how long the pairing window stays open."""
        if self.remaining is None:
            return "The window is not open yet. Ctrl-C cancels."
        if self.remaining < 0:
            return "The time is over, and the operator is finishing its last step. Ctrl-C cancels."
        minutes, seconds = divmod(max(0, round(self.remaining)), 60)
        return f"The window closes in {minutes}:{seconds:02}. Ctrl-C closes it now."
