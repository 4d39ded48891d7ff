"""Keeps the operator connected to the relay, and reconnects if another client replaces it.

The relay is the process that creates the virtual input devices that pods read.
"""

from __future__ import annotations

import asyncio
import logging
from collections.abc import Callable
from contextlib import suppress

from uinputrelay import Client, DesiredState, Observed, SupersededError

_log = logging.getLogger(__name__)

TAKE_BACK_AFTER = 10.0  # seconds
FIRST_STATE = 3.0  # seconds; a running relay answers within milliseconds


class RelayConnection:
    """Sends the desired state to the relay; calls `changed` whenever the observed state changes.

    The relay is the process that creates the virtual input devices (mirrors) that pods read. It has
    one client at a time, and a new client replaces the old one. That can be a user with the command
    `uinputrelay`. The operator then reconnects, because only it knows which mirrors the claims
    need.
    """

    def __init__(self, path: str, changed: Callable[[], None]) -> None:
        self._path = path
        self._changed = changed
        self._client: Client | None = None
        self._answered = asyncio.Event()
        self._desired: DesiredState | None = None

    @property
    def observed(self) -> Observed | None:
        """The state that the relay has last reported, or None while the relay cannot be reached."""
        return self._client.latest if self._client else None

    def apply(self, desired: DesiredState) -> None:
        """Send this desired state to the relay, now and after each reconnection."""
        self._desired = desired
        if self._client is not None:
            self._client.apply(desired)

    async def wait_for_first_state(self, longest: float = FIRST_STATE) -> None:
        """Wait until the relay has reported its state once, but at most `longest` seconds."""
        with suppress(TimeoutError):
            async with asyncio.timeout(longest):
                await self._answered.wait()

    async def run(self) -> None:
        """Stay connected to the relay until cancelled. Reconnect if another client takes over."""
        while True:
            try:
                await self._follow()
            except SupersededError:
                _log.warning(
                    "another client took over the relay; taking it back in %.0f s", TAKE_BACK_AFTER
                )
            finally:
                self._client = None
                self._changed()
            await asyncio.sleep(TAKE_BACK_AFTER)

    async def _follow(self) -> None:
        async with Client(self._path) as client:
            self._client = client
            if self._desired is not None:
                client.apply(self._desired)
            async for observed in client:
                if observed is not None:
                    self._answered.set()
                self._changed()
