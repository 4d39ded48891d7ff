"""The client of a relay: sends the desired state, receives the observed state, and reconnects."""

from __future__ import annotations

import asyncio
import logging
from collections.abc import AsyncIterator
from contextlib import suppress
from types import TracebackType

from . import _protocol as protocol
from ._model import DesiredState, Observed
from ._tasks import cancel_and_wait

_log = logging.getLogger("uinputrelay")

MIN_DELAY = 0.1  # s between connection attempts; doubles after each short connection
MAX_DELAY = 5.0  # s


class SupersededError(RuntimeError):
    """A newer client has replaced this one.

    The replaced client does not reconnect, since it would then replace the newer one.
    """


class Client:
    """A connection to the relay at ``path``, restored whenever it is lost.

        async with Client("/run/uinputrelay.sock") as client:
            client.apply(DesiredState(...))
            async for observed in client:
                ...  # None while there is no connection to a relay that responds

    Iterating yields the newest observed state after each change, and also after the relay has
    rejected a desired state. It raises SupersededError once a newer client has replaced this one.
    ``last_error`` is the error in the relay's last message, or None if that message was an observed
    state.
    """

    def __init__(self, path: str) -> None:
        self.path = path
        self.latest: Observed | None = None
        self.last_error: protocol.MessageError | None = None
        self._desired: DesiredState | None = None
        self._desired_changed = asyncio.Event()
        self._received = asyncio.Event()
        self._superseded = False
        self._task: asyncio.Task[None] | None = None

    def apply(self, desired: DesiredState) -> None:
        """Send this desired state now, if connected, and at the start of each later connection.

        A state that equals the last one is not sent again on the same connection.
        """
        if desired != self._desired:
            self._desired = desired
            self._desired_changed.set()

    async def __aenter__(self) -> Client:
        self._task = asyncio.create_task(self._keep_connected())
        return self

    async def __aexit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        trace: TracebackType | None,
    ) -> None:
        if self._task is not None:
            await cancel_and_wait(self._task)

    async def __aiter__(self) -> AsyncIterator[Observed | None]:
        while True:
            await self._received.wait()
            self._received.clear()
            if self._superseded:
                raise SupersededError(f"a newer client is connected to {self.path}")
            yield self.latest

    def _set_latest(self, observed: Observed | None) -> None:
        self.latest = observed
        self._received.set()

    async def _keep_connected(self) -> None:
        delay = MIN_DELAY
        self._set_latest(None)
        while not self._superseded:
            start = asyncio.get_running_loop().time()
            await self._connect_once()
            if self.latest is not None:
                self._set_latest(None)
            # The delay also grows if the relay rejects each connection immediately.
            lasted = asyncio.get_running_loop().time() - start
            delay = MIN_DELAY if lasted >= MAX_DELAY else min(2 * delay, MAX_DELAY)
            await asyncio.sleep(delay)

    async def _connect_once(self) -> None:
        """Connect, and use the connection until it ends."""
        try:
            reader, writer = await asyncio.open_unix_connection(self.path, limit=protocol.LIMIT)
        except OSError as error:
            _log.debug("%s: %s", self.path, error)
            return
        sending = asyncio.create_task(self._send(writer))
        try:
            await self._receive(reader)
        except TimeoutError:
            _log.warning("relay at %s: no response for %.0f s", self.path, protocol.TIMEOUT)
            writer.transport.abort()
        except (OSError, protocol.MessageError, asyncio.LimitOverrunError) as error:
            _log.warning("relay at %s: %s", self.path, error)
        finally:
            writer.close()
            with suppress(OSError):
                await cancel_and_wait(sending)

    async def _send(self, writer: asyncio.StreamWriter) -> None:
        """Send each new desired state, and a ping after PING_INTERVAL without a new state."""
        if self._desired is not None:
            self._desired_changed.set()
        while True:
            with suppress(TimeoutError):
                async with asyncio.timeout(protocol.PING_INTERVAL):
                    await self._desired_changed.wait()
            if self._desired_changed.is_set() and self._desired is not None:
                self._desired_changed.clear()
                writer.write(protocol.desired_line(self._desired))
            else:
                writer.write(protocol.ping_line())
            await writer.drain()

    async def _receive(self, reader: asyncio.StreamReader) -> None:
        while line := await _read_line(reader):
            message = protocol.read_response(line)
            if message is None:
                continue
            if isinstance(message, Observed):
                self.last_error = None
                self._set_latest(message)
                continue
            self.last_error = message
            self._received.set()
            _log.warning("relay at %s reported an error: %s", self.path, message)
            if message.name == protocol.SUPERSEDED:
                self._superseded = True
                return


async def _read_line(reader: asyncio.StreamReader) -> bytes:
    """Return the next line, or no bytes at the end of the connection. Raises TimeoutError."""
    try:
        async with asyncio.timeout(protocol.TIMEOUT):
            return await reader.readuntil(b"\n")
    except asyncio.IncompleteReadError:
        return b""
