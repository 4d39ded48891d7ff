"""Transfer test reports from pytest in the guest to pytest on the host, as JSON lines in a pipe."""

from __future__ import annotations

import json
from collections import defaultdict, deque
from dataclasses import dataclass, field
from pathlib import Path
from threading import Condition
from typing import Any, TextIO

PIPE = "/run/lab/reports"
VARIABLE = "LAB_REPORTS"


class Sender:
    """The guest's end of the pipe that carries test reports to the host."""

    def __init__(self, pipe: Path) -> None:
        # open() blocks until the host reads from the pipe, so no report is lost.
        self._pipe: TextIO = pipe.open("w")

    def send(self, kind: str, item: str, report: dict[str, Any] | None = None) -> None:
        """Send one message about a test. `kind` is "begin", "report" or "end"."""
        line = json.dumps({"kind": kind, "item": item, "report": report}, default=str)
        self._pipe.write(line + "\n")
        self._pipe.flush()


@dataclass
class _Item:
    reports: deque[dict[str, Any]] = field(default_factory=deque)
    begun: bool = False
    ended: bool = False


class Receiver:
    """The host's end of the pipe that carries test reports from the guest.

    One thread feeds it with the bytes of the pipe, and another thread takes the reports of each
    test.
    """

    def __init__(self) -> None:
        self._pending = b""
        self._items: defaultdict[str, _Item] = defaultdict(_Item)
        self._changed = Condition()
        self._closed = False

    def feed(self, data: bytes) -> None:
        """Process bytes from the pipe; a line may be split over several calls."""
        *lines, self._pending = (self._pending + data).split(b"\n")
        with self._changed:
            for line in lines:
                self._take(json.loads(line))
            self._changed.notify_all()

    def close(self) -> None:
        """End all waiting, because no more reports will arrive."""
        with self._changed:
            self._closed = True
            self._changed.notify_all()

    def next(self, item: str) -> dict[str, Any] | None:
        """Wait for the next report of a test; None if the test has ended or the pipe is closed."""
        with self._changed:
            state = self._items[item]
            self._changed.wait_for(lambda: state.reports or state.ended or self._closed)
            return state.reports.popleft() if state.reports else None

    def ended(self, item: str) -> bool:
        """Return whether the test has ended."""
        return self._items[item].ended

    def running(self) -> str | None:
        """Return the test that has begun and not ended, if any."""
        with self._changed:
            running = (
                name for name, state in self._items.items() if state.begun and not state.ended
            )
            return next(running, None)

    def _take(self, message: dict[str, Any]) -> None:
        state = self._items[message["item"]]
        match message["kind"]:
            case "begin":
                state.begun = True
            case "report":
                state.reports.append(message["report"])
            case "end":
                state.ended = True
