"""Use every control of an emulated model, and read what its input nodes report."""

from __future__ import annotations

import asyncio
import select
from collections.abc import AsyncIterator, Iterable, Iterator
from contextlib import suppress
from pathlib import Path
from typing import NamedTuple, Self

import evdev
from evdev import ecodes

from harness.bluetooth.controllers import Modelled

_REPEAT = 2
_SECONDS = 30.0


class Event(NamedTuple):
    """An input event, with the name of the input node that reported it."""

    node: str
    type: int
    code: int
    value: int

    @property
    def counts(self) -> bool:
        """Whether a key, button or axis caused this event, so that tests can compare it.

        Key repeats and time stamps do not count, because they depend on timing.
        """
        is_key = self.type == ecodes.EV_KEY and self.value != _REPEAT
        return is_key or self.type == ecodes.EV_ABS


class Recording:
    """A reader of several input nodes. `events` lists what they reported until the last `read`."""

    def __init__(self, paths: Iterable[str | Path]) -> None:
        self._nodes = [evdev.InputDevice(str(path)) for path in paths]
        self.events: list[Event] = []

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        for node in self._nodes:
            node.close()

    def read(self) -> list[Event]:
        """Add the queued events to `events`, and return them."""
        before = len(self.events)
        for node in self._nodes:
            with suppress(BlockingIOError):
                while True:
                    queued = [
                        Event(node.name, event.type, event.code, event.value)
                        for event in node.read()
                    ]
                    assert (ecodes.EV_SYN, ecodes.SYN_DROPPED) not in [
                        event[1:3] for event in queued
                    ]
                    self.events += [event for event in queued if event.counts]
        return self.events[before:]

    async def wait(self, seconds: float = _SECONDS) -> None:
        """Wait for a new event. Raises TimeoutError."""
        async with asyncio.timeout(seconds):
            while not self.read():
                await asyncio.to_thread(select.select, self._nodes, [], [], 1)

    def silent(self) -> set[tuple[str, int, int]]:
        """Return the axes and buttons that the input nodes declare but have never reported.

        Keyboard keys are left out, because a descriptor declares a whole range of keys of which the
        device sends only some. ABS_VOLUME and BTN_0 are left out too, because the kernel derives
        them from two usages in the range of media keys.
        """
        declared = {
            (node.name, kind, code)
            for node in self._nodes
            for kind, codes in node.capabilities(absinfo=False).items()
            for code in codes
            if kind == ecodes.EV_ABS or (kind == ecodes.EV_KEY and code in ecodes.BTN)
        }
        media_key_codes = ((ecodes.EV_ABS, ecodes.ABS_VOLUME), (ecodes.EV_KEY, ecodes.BTN_0))
        unused = declared - {event[:3] for event in self.events}
        return {control for control in unused if control[1:] not in media_key_codes}


async def sweep(controller: Modelled, recording: Recording) -> AsyncIterator[None]:
    """Operate and release each button and axis of the controller, and yield after each one.

    Raises AssertionError if the input nodes report no event for either step.
    """
    for reports in reports_of_sweep(controller):
        for sent in reports:
            await controller.send(sent)
            try:
                await recording.wait()
            except TimeoutError:
                raise AssertionError(f"no event for the report {sent.hex()}") from None
        yield


def reports_of_sweep(controller: Modelled) -> Iterator[tuple[bytes, bytes]]:
    """Yield the report that operates each button and axis, with the report that releases it."""
    for report in controller.model.reports:
        for changed in report.each_control():
            yield changed, report.at_rest()
