"""Descriptors that outlive the process that uses them: mirrors, input nodes and sockets.

A uinput device exists as long as any process has its descriptor, and the descriptor of an input
node keeps its event mask and its queued events. So the parent process of the relay keeps a
duplicate of each (see ``supervisor.py``). A restarted relay continues with them, and so does the
relay of another container. Programs that read a mirror do not notice either.

Each packet on the SOCK_SEQPACKET sockets between these processes contains a name, NUL and a record,
and has at most one descriptor. The receiver stores the descriptor under this name. A packet without
a descriptor deletes the name. An empty name means that all descriptors have been sent.
"""

from __future__ import annotations

import os
import select
import socket
from collections.abc import Callable
from contextlib import suppress

from .memory_file import memory_file

HANDOFF = "handoff"  # the listening socket on which another relay takes over
_PREDECESSOR = "predecessor "
_MAX_PACKET = 1 << 16  # bytes; the snapshot of a node with every code takes a quarter of this
_TIMEOUT = 30.0  # s, for the running relay's parent to send its descriptors


class Kept:
    """A file descriptor that is stored for a later relay, with a ``record`` that describes it.

    This is a plain class, because the modules typing and dataclasses would take a third of the
    parent's memory.
    """

    def __init__(self, fd: int, record: bytes = b"") -> None:
        self.fd = fd
        self.record = record


def send(channel: socket.socket, name: str, kept: Kept | None = None) -> None:
    """Send a name, with the descriptor and record of ``kept`` if any, as one packet.

    Raises OSError.
    """
    record = b"" if kept is None else kept.record
    socket.send_fds(channel, [name.encode(), b"\0", record], [] if kept is None else [kept.fd])


def receive(channel: socket.socket) -> tuple[str, Kept | None] | None:
    """Return the name and the descriptor of a packet, or None at the end of the connection."""
    try:
        data, fds, _, _ = socket.recv_fds(channel, _MAX_PACKET, 1, socket.MSG_CMSG_CLOEXEC)
    except ConnectionError:
        return None
    if not data:
        return None
    name, _, record = data.partition(b"\0")
    return name.decode(), Kept(fds[0], record) if fds else None


class DescriptorStore:
    """Passes file descriptors from an earlier relay to this relay, and on to a later relay.

    ``channel`` is connected to the parent process, which stores the descriptors. Without a channel,
    nothing is stored. ``inherited`` contains the descriptors of the earlier relay that nothing uses
    yet.
    """

    def __init__(
        self, channel: socket.socket | None = None, inherited: dict[str, Kept] | None = None
    ) -> None:
        self.channel = channel
        self.inherited = dict(inherited or {})

    def keep(self, name: str, fd: int, record: bytes = b"") -> None:
        """Store a duplicate of ``fd`` and its record in the parent process, for a later relay.

        The duplicate replaces an earlier descriptor with this name.
        """
        self._send(name, Kept(fd, record))

    def keep_data(self, name: str, data: bytes) -> None:
        """Store bytes in the parent process, for a later relay.

        The data can be larger than the record of a descriptor.
        """
        if self.channel is None:
            return
        fd = memory_file(name)
        try:
            os.write(fd, data)
            self.keep(name, fd)
        finally:
            os.close(fd)

    def forget(self, name: str) -> None:
        """Close the parent process's descriptor with this name, and an unused inherited copy."""
        kept = self.take(name)
        if kept is not None:
            os.close(kept.fd)
        self._send(name)

    def report_alive(self) -> None:
        """Show the parent process that this process does not hang."""
        self._send("")

    def take(self, name: str) -> Kept | None:
        """Return an inherited descriptor, which the caller then owns, or None."""
        return self.inherited.pop(name, None)

    def take_data(self, name: str) -> bytes:
        """Remove and return the bytes that an earlier relay stored with ``keep_data``, or b""."""
        kept = self.take(name)
        if kept is None:
            return b""
        try:
            return os.pread(kept.fd, os.fstat(kept.fd).st_size, 0)
        finally:
            os.close(kept.fd)

    def names(self, prefix: str) -> list[str]:
        """Return the names of the inherited descriptors that start with ``prefix``."""
        return [name for name in self.inherited if name.startswith(prefix)]

    def take_all(self, prefix: str) -> list[tuple[str, Kept]]:
        """Remove and return each inherited name that starts with ``prefix``, and its descriptor."""
        return [(name, self.inherited.pop(name)) for name in self.names(prefix)]

    def socket(self, name: str, create: Callable[[], socket.socket]) -> socket.socket:
        """Return the inherited socket with this name, or create and store a new socket."""
        kept = self.take(name)
        if kept is not None:
            return socket.socket(fileno=kept.fd)
        created = create()
        self.keep(name, created.fileno())
        return created

    def open_early(self, name: str, open_descriptor: Callable[[], int]) -> None:
        """Open and store a descriptor, unless it is inherited. It then counts as inherited.

        This is for descriptors that need privileges, which the relay drops before it uses them.
        """
        if name not in self.inherited:
            self.inherited[name] = Kept(open_descriptor())
            self.keep(name, self.inherited[name].fd)

    def take_over(self, path: str) -> None:
        """Inherit all descriptors from the relay that listens on ``path``, and end that relay.

        The parent process of that relay stays, and starts a relay again as soon as all processes of
        this container have ended. If no relay is running, this does nothing.
        """
        with socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET) as running:
            try:
                running.connect(path)
            except (FileNotFoundError, ConnectionRefusedError):
                return
            running.settimeout(_TIMEOUT)
            try:
                self.inherited.update(_receive_all(running))
            except ConnectionError:
                return
            for name in self.names(_PREDECESSOR):
                if _has_ended(self.inherited[name].fd):
                    os.close(self.inherited.pop(name).fd)
            for name, kept in self.inherited.items():
                self._send(name, kept)
            self.keep(f"{_PREDECESSOR}{os.urandom(4).hex()}", running.fileno())

    def _send(self, name: str, kept: Kept | None = None) -> None:
        if self.channel is not None:
            with suppress(ConnectionError):  # the parent has ended, and this process ends too
                send(self.channel, name, kept)


def _receive_all(running: socket.socket) -> dict[str, Kept]:
    """Receive descriptors until an empty name. Raises ConnectionError if it does not arrive."""
    received: dict[str, Kept] = {}
    while (packet := receive(running)) is not None:
        name, kept = packet
        if not name:
            return received
        if kept is not None:
            received[name] = kept
    for kept in received.values():
        os.close(kept.fd)
    raise ConnectionError("the running relay ended before it had sent all descriptors")


def _has_ended(fd: int) -> bool:
    """Return whether the other end of a connection is closed."""
    poll = select.poll()
    poll.register(fd, 0)
    return bool(poll.poll(0))
