"""A connection to the message bus whose calls have a deadline and raise only `BluezError`.

dbus-fast 5.2 has no timeout for replies. When the bus fails, it raises `EOFError` for running
calls and `OSError` for later ones; when the bus was closed cleanly, a call can return None. A
connection that has ended cannot be used again.
"""

from __future__ import annotations

import asyncio
import contextlib
from collections.abc import Awaitable, Callable
from typing import Any, Protocol

from dbus_fast import BusType, Message, MessageType, Variant
from dbus_fast.aio import MessageBus
from dbus_fast.errors import AuthError, DBusError, InvalidAddressError
from dbus_fast.unpack import unpack_variants

from bluezclient._errors import (
    BluezError,
    BusLost,
    DeadlineExceeded,
    PermissionDenied,
    error_from_dbus,
)
from bluezclient._properties import PROPERTIES

BLUEZ = "org.bluez"
DAEMON = "org.freedesktop.DBus"
DAEMON_PATH = "/org/freedesktop/DBus"

Handler = Callable[[Message], Message | bool | None]


class Bus(Protocol):
    """The part of `dbus_fast.aio.MessageBus` used here; `bluezclient.testing` has a fake of it."""

    unique_name: str | None

    def add_message_handler(self, handler: Handler) -> None:
        """Call `handler` with every message that arrives."""

    def next_serial(self) -> int:
        """Return a new serial, which the reply to the message will refer to."""

    async def call(self, msg: Message) -> Message | None:
        """Send a method call and wait for its reply."""

    def send(self, msg: Message) -> Any:
        """Send a message without waiting for a reply."""

    def disconnect(self) -> None:
        """Close the connection."""

    async def wait_for_disconnect(self) -> None:
        """Wait until the connection has ended, and raise the error that ended it, if any."""


Connector = Callable[[], Awaitable[Bus]]


def system_bus(address: str | None, deadline: float) -> Connector:
    """Return a function that connects to the bus at `address`; None means the system bus."""

    async def connect() -> Bus:
        bus = MessageBus(address, BusType.SYSTEM, auth_timeout=deadline)
        try:
            async with asyncio.timeout(deadline):
                await bus.connect()
        except OSError as error:
            if error.errno is None:
                raise
            # The error of connect() does not name the socket. The number keeps the subclass.
            raise OSError(error.errno, error.strerror, address or "the system bus") from error
        return bus

    return connect


async def open_connection(connect: Connector, deadline: float) -> Connection:
    """Connect to the bus. Raises `BusLost` or `PermissionDenied`."""
    try:
        bus = await connect()
    except (AuthError, PermissionError) as error:
        raise PermissionDenied(f"the message bus refuses the connection: {error}") from error
    except (OSError, EOFError, TimeoutError, DBusError, InvalidAddressError) as error:
        raise BusLost(f"cannot connect to the message bus: {_reason(error)}") from error
    return Connection(bus, deadline)


def _reason(error: Exception) -> str:
    if isinstance(error, OSError) and error.filename:
        return f"{error.filename}: {error.strerror}"
    return str(error) or type(error).__name__


class Connection:
    """A bus connection whose calls return plain values or raise a `BluezError`."""

    def __init__(self, bus: Bus, deadline: float) -> None:
        self._bus = bus
        self._deadline = deadline
        self._at_end: list[Callable[[], None]] = []
        self._closed = asyncio.ensure_future(self._watch())

    async def _watch(self) -> None:
        with contextlib.suppress(Exception):
            await self._bus.wait_for_disconnect()
        for callback in list(self._at_end):
            callback()

    def on_end(self, callback: Callable[[], None]) -> Callable[[], None]:
        """Call `callback()` when the connection has ended, by the next event loop iteration.

        Returns a function that removes the callback.
        """
        self._at_end.append(callback)

        def remove() -> None:
            with contextlib.suppress(ValueError):
                self._at_end.remove(callback)

        return remove

    @property
    def unique_name(self) -> str:
        """The name of this connection on the bus."""
        return self._bus.unique_name or ""

    @property
    def alive(self) -> bool:
        """Whether the connection is still open."""
        return not self._closed.done()

    async def ended(self) -> None:
        """Wait until the connection has ended."""
        await asyncio.wait({self._closed})

    def on_message(self, handler: Handler) -> None:
        """Call `handler` with every message in order of arrival, before pending calls return."""
        self._bus.add_message_handler(handler)

    def next_serial(self) -> int:
        """Return a serial for `call`, so that an `on_message` handler can recognise the reply."""
        return self._bus.next_serial()

    def send(self, message: Message) -> None:
        """Send a reply or a signal; does nothing if the connection has ended."""
        if self.alive:
            with contextlib.suppress(OSError, EOFError):
                sent = self._bus.send(message)
                if isinstance(sent, asyncio.Future):
                    sent.add_done_callback(_retrieve)

    async def call(
        self,
        path: str,
        interface: str,
        member: str,
        signature: str = "",
        *body: Any,
        destination: str = BLUEZ,
        deadline: float | None = None,
        serial: int = 0,
    ) -> list[Any]:
        """Call a method and return the body of the reply as plain values.

        Raises `DeadlineExceeded` after `deadline` seconds (by default the connection's deadline),
        `BusLost` when the connection ends, and the matching `BluezError` for an error reply.
        """
        message = Message(
            destination=destination,
            path=path,
            interface=interface,
            member=member,
            signature=signature,
            body=list(body),
            serial=serial,
        )
        limit = self._deadline if deadline is None else deadline
        reply = await self._reply(message, limit)
        if reply is None:
            raise BusLost("the message bus closed the connection")
        if reply.message_type is MessageType.ERROR:
            raise _error_of(reply)
        plain: list[Any] = unpack_variants(reply.body)
        return plain

    async def _reply(self, message: Message, limit: float) -> Message | None:
        if not self.alive:
            raise BusLost("the message bus closed the connection")
        try:
            async with asyncio.timeout(limit):
                return await self._bus.call(message)
        except TimeoutError as error:
            raise DeadlineExceeded(f"no reply to {message.member} within {limit:g} s") from error
        except (OSError, EOFError) as error:
            cause = str(error) or type(error).__name__
            raise BusLost(f"the connection to the message bus failed: {cause}") from error

    async def get(self, path: str, interface: str, name: str) -> Any:
        """Read a property."""
        return (await self.call(path, PROPERTIES, "Get", "ss", interface, name))[0]

    async def set(self, path: str, interface: str, name: str, signature: str, value: Any) -> None:
        """Set a property."""
        variant = Variant(signature, value)
        await self.call(path, PROPERTIES, "Set", "ssv", interface, name, variant)

    async def match(self, rule: str) -> None:
        """Subscribe to the signals that a match rule selects."""
        await self.call(DAEMON_PATH, DAEMON, "AddMatch", "s", rule, destination=DAEMON)

    async def owner(self, name: str) -> str | None:
        """Return the unique name of the connection that owns a well-known name, or None."""
        try:
            body = await self.call(
                DAEMON_PATH, DAEMON, "GetNameOwner", "s", name, destination=DAEMON
            )
        except BluezError as error:
            if error.name == "org.freedesktop.DBus.Error.NameHasNoOwner":
                return None
            raise
        return str(body[0])

    async def close(self) -> None:
        """Close the connection, which also ends its agent and discovery session."""
        self._bus.disconnect()
        await asyncio.wait({self._closed}, timeout=self._deadline)
        self._closed.cancel()


def _error_of(reply: Message) -> BluezError:
    text = reply.body[0] if reply.body and isinstance(reply.body[0], str) else ""
    return error_from_dbus(reply.error_name or "", text)


async def cancel(*tasks: asyncio.Future[Any]) -> None:
    """Cancel tasks and wait until they have ended; their exceptions are ignored."""
    for task in tasks:
        task.cancel()
    await asyncio.wait(tasks)
    for task in tasks:
        _retrieve(task)


def _retrieve(future: asyncio.Future[Any]) -> None:
    """Read the exception of a future, so that asyncio does not log it as never retrieved."""
    if not future.cancelled():
        future.exception()
