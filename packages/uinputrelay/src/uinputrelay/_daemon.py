"""The daemon of ``uinputrelay serve``, with the engine in its own thread and a socket for clients.

Only the owner of the socket and the user of the relay can connect; the kernel reports the user of
each peer. The peer that has sent the newest valid desired state is the client. The previous client
gets an error and is disconnected. When a client disconnects, its desired state stays in effect.
A peer that hangs is disconnected (see ``_protocol``).
"""

from __future__ import annotations

import asyncio
import logging
import os
import socket
import struct
import threading
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

from . import _protocol as protocol
from ._engine.reconcile import Engine
from ._model import Observed
from ._tasks import cancel_and_wait

_log = logging.getLogger("uinputrelay")

# Seconds between two checks of the engine. An observed state in which only counters have changed is
# also sent at this interval.
CHECK_INTERVAL = 10.0
_UCRED = struct.Struct("@iII")


class SocketInUseError(RuntimeError):
    """Another relay is listening on the socket."""


@dataclass(eq=False)
class _Connection:
    """A connected peer. ``outdated`` is set while it has not received the newest state.

    States are not queued, so a peer that does not read cannot exhaust the memory.
    """

    writer: asyncio.StreamWriter
    outdated: asyncio.Event


class Daemon:
    """Serves one engine on one socket until it is cancelled.

    ``owner`` is the user id of the socket's owner. Only this user and the user of the relay may
    connect. ``on_alive`` is called every CHECK_INTERVAL seconds unless the engine hangs.
    ``listener`` is a socket that already listens at ``path``; without it, ``serve`` creates the
    socket.
    """

    def __init__(
        self,
        engine: Engine,
        path: str,
        *,
        owner: int | None = None,
        on_alive: Callable[[], None] = lambda: None,
        listener: socket.socket | None = None,
    ) -> None:
        self._engine = engine
        self._path = Path(path)
        self._owner = os.geteuid() if owner is None else owner
        self._on_alive = on_alive
        self._connections: set[_Connection] = set()
        self._client: _Connection | None = None
        self._observed: Observed | None = None
        self._listener = listener
        self._published = asyncio.Event()

    @property
    def has_reserved_numbers(self) -> bool:
        """Whether the desired state reserves a device number, as it does for a container."""
        return self._engine.has_reserved_numbers

    async def wait_until_unreserved(self) -> None:
        """Wait until the desired state reserves no device number."""
        while self.has_reserved_numbers:
            self._published.clear()
            await self._published.wait()

    async def serve(self, ready: asyncio.Event | None = None) -> None:
        """Serve until cancelled, then close the engine. Raises SocketInUseError.

        ``ready`` is set as soon as clients can connect.
        """
        listener = self._listener or listen(self._path, self._owner)
        self._loop = asyncio.get_running_loop()
        self._engine.watch(self._publish_from_thread)
        server = await asyncio.start_unix_server(
            self._serve_peer, sock=listener, limit=protocol.LIMIT
        )
        thread = threading.Thread(target=self._engine.run, name="engine")
        thread.start()
        checks = asyncio.create_task(self._check_engine())
        try:
            if ready is not None:
                ready.set()
            await self._loop.create_future()
        finally:
            checks.cancel()
            server.close()
            for connection in list(self._connections):
                connection.writer.close()
            self._path.unlink(missing_ok=True)
            self._engine.stop()
            await asyncio.to_thread(thread.join)
            self._engine.close()

    def _publish_from_thread(self, observed: Observed) -> None:
        """Pass an observed state from the engine's thread to the event loop, for all peers."""
        self._call_from_thread(lambda: self._publish(observed))

    def _call_from_thread(self, function: Callable[[], None]) -> None:
        with suppress(RuntimeError):  # the loop is already closed
            self._loop.call_soon_threadsafe(function)

    async def _check_engine(self) -> None:
        """Ping the engine periodically, and call ``on_alive`` after each response.

        Each check also makes the engine publish the counters that have changed.
        """
        while True:
            self._engine.refresh()
            await self._ping_engine()
            self._on_alive()
            await asyncio.sleep(CHECK_INTERVAL)

    def _publish(self, observed: Observed) -> None:
        self._observed = observed
        self._published.set()
        for connection in self._connections:
            connection.outdated.set()

    async def _serve_peer(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        connection = _Connection(writer, asyncio.Event())
        self._connections.add(connection)
        sending: asyncio.Task[None] | None = None
        try:
            self._check_user(writer)
            async with asyncio.timeout(protocol.TIMEOUT):
                await self._ping_engine()
                await self._send_state(connection)
            sending = asyncio.create_task(self._send_states(connection))
            await self._receive(reader, connection)
        except TimeoutError:
            _log.warning(
                "closed a connection: no message from the client, or no response from the engine, "
                "for %.0f s",
                protocol.TIMEOUT,
            )
            writer.transport.abort()
        except protocol.MessageError as error:
            with suppress(OSError):
                await _send_error(writer, error)
        except OSError:  # the peer has disconnected
            pass
        finally:
            self._remove(connection)
            if sending is not None:
                with suppress(OSError):
                    await cancel_and_wait(sending)

    def _check_user(self, writer: asyncio.StreamWriter) -> None:
        uid = peer_uid(writer.get_extra_info("socket"))
        if uid not in (self._owner, os.geteuid()):
            _log.warning("rejected a connection of user %s", uid)
            raise protocol.MessageError(
                protocol.NOT_PERMITTED, f"user {uid} may not connect to this relay"
            )

    async def _ping_engine(self) -> None:
        """Wait until the engine's thread responds."""
        responded = asyncio.Event()
        self._engine.ping(lambda: self._call_from_thread(responded.set))
        await responded.wait()

    async def _receive(self, reader: asyncio.StreamReader, connection: _Connection) -> None:
        """Handle messages until the peer disconnects. Raises TimeoutError and MessageError."""
        while True:
            async with asyncio.timeout(protocol.TIMEOUT):
                try:
                    line = await reader.readuntil(b"\n")
                except asyncio.IncompleteReadError:
                    return
                except asyncio.LimitOverrunError:
                    raise protocol.MessageError(
                        protocol.TOO_LARGE, f"a line is longer than {protocol.LIMIT} bytes"
                    ) from None
                await self._handle(line, connection)

    async def _handle(self, line: bytes, connection: _Connection) -> None:
        """Apply a desired state, or respond to a ping. Report an error for an invalid line."""
        try:
            desired = protocol.read_request(line)
        except protocol.MessageError as error:
            await _send_error(connection.writer, error)
            return
        if desired is None:
            await self._ping_engine()
            connection.writer.write(protocol.pong_line())
            await connection.writer.drain()
            return
        self._make_client(connection)
        self._engine.submit(desired)

    def _make_client(self, connection: _Connection) -> None:
        """Make this connection the client, and disconnect the previous one with an error."""
        previous = self._client
        self._client = connection
        if previous is not None and previous is not connection:
            error = protocol.MessageError(
                protocol.SUPERSEDED, "a newer client has sent a desired state"
            )
            with suppress(OSError):
                previous.writer.write(protocol.error_line(error))
            previous.writer.close()

    async def _send_states(self, connection: _Connection) -> None:
        """Send each new state, and skip states that are outdated before they can be sent."""
        while True:
            await connection.outdated.wait()
            await self._send_state(connection)

    async def _send_state(self, connection: _Connection) -> None:
        connection.outdated.clear()
        if self._observed is not None:
            connection.writer.write(protocol.observed_line(self._observed))
            await connection.writer.drain()

    def _remove(self, connection: _Connection) -> None:
        self._connections.discard(connection)
        if self._client is connection:
            self._client = None
        connection.writer.close()


async def _send_error(writer: asyncio.StreamWriter, error: protocol.MessageError) -> None:
    writer.write(protocol.error_line(error))
    await writer.drain()


def peer_uid(connection: socket.socket) -> int:
    """Return the user id of the process that connected (SO_PEERCRED, unix(7))."""
    credentials = connection.getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED, _UCRED.size)
    _, uid, _ = _UCRED.unpack(credentials)
    return int(uid)


def listen(path: Path, owner: int | None = None, kind: int = socket.SOCK_STREAM) -> socket.socket:
    """Listen on a new socket with mode 0600. Raises SocketInUseError or OSError.

    ``owner`` is a user id, by default this process's user. If no process is listening on an
    existing socket, as after a relay was killed, it is replaced.
    """
    listener = socket.socket(socket.AF_UNIX, kind)
    try:
        if path.is_socket():
            if is_in_use(path, kind):
                raise SocketInUseError(f"another relay is already listening on {path}")
            path.unlink()
        umask = os.umask(0o177)
        try:
            listener.bind(str(path))
        except OSError as error:
            # The error of bind() does not name the path.
            raise OSError(error.errno, error.strerror, str(path)) from None
        finally:
            os.umask(umask)
        if owner not in (None, os.geteuid()):
            os.chown(path, owner, -1)
        listener.listen()
    except BaseException:
        listener.close()
        raise
    return listener


def is_in_use(path: Path, kind: int = socket.SOCK_STREAM) -> bool:
    """Return whether a process is listening on a socket."""
    with socket.socket(socket.AF_UNIX, kind) as probe:
        try:
            probe.connect(str(path))
        except OSError:
            return False
    return True
