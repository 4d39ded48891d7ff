"""Print the steps of the demo."""

from __future__ import annotations

import time

import yaml


class StepPrinter:
    """Prints steps with the time since the start and the objects that prove them.

    `begin` is the start of the demo in seconds since 1970, which the host and the guest know.
    """

    def __init__(self, begin: float) -> None:
        self.begin = begin

    def step(self, text: str) -> None:
        """Print the heading of the next step."""
        print(f"\n[{time.time() - self.begin:4.0f} s] {text}", flush=True)

    def note(self, text: str) -> None:
        """Print the lines of a text under the current step."""
        print("".join(f"         {line}\n" for line in text.splitlines()), end="", flush=True)

    def show(self, value: object) -> None:
        """Print a part of an object as YAML under the current step."""
        text = yaml.safe_dump(value, sort_keys=False, width=96)
        self.note("".join(f"  {line}\n" for line in text.splitlines()))
