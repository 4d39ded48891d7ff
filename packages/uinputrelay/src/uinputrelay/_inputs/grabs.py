"""Tell bluetoothd when it can deliver the first keys of a device that has connected.

The kernel connects a new keyboard with the console at once, and the relay grabs it some
milliseconds later. A bluetoothd with the patch of bluetooth.liken.sh holds the keys back meanwhile.
It connects to an abstract socket, and asks one question there: a packet with the addresses of the
adapter and of the device, such as ``04:4a:69:66:92:27 a0:ab:51:33:b7:12``. The relay answers with
one byte as soon as it has taken all input nodes of that device.

bluetoothd asks again if the connection ends without an answer. It holds nothing if no relay
listens, and closes the connection when it stops waiting.
"""

from __future__ import annotations

import logging
import os
import re
import socket
import struct
from collections.abc import Callable, Container, Iterable
from contextlib import suppress
from functools import partial
from typing import NamedTuple, Protocol

from .._handover.store import DescriptorStore
from .addresses import HidDevice
from .discovery import InputNode

_log = logging.getLogger("uinputrelay")

# The name in the descriptor store. A relay that does not answer must not keep the socket open after
# a rollback, and every relay closes the unused entries that begin with "reader of ".
_STORED = "reader of questions"
_QUESTION = re.compile(rb"[0-9a-f:]{17} [0-9a-f:]{17}")
_MAX_PACKET = 64  # bytes
_CREDENTIALS = struct.Struct("iII")  # struct ucred: pid, uid, gid


class Question(NamedTuple):
    """The addresses, in upper case, of a device whose keys bluetoothd holds."""

    adapter: str
    address: str

    def is_about(self, hid: HidDevice) -> bool:
        """Return whether a HID device belongs to this device. Drivers may append to its phys."""
        return hid.uniq.upper() == self.address and hid.phys.upper().startswith(self.adapter)


class Loop(Protocol):
    """The part of the engine's event loop that ``Questions`` uses."""

    def watch(self, fd: int, handler: Callable[[], object]) -> None:
        """Call ``handler`` whenever ``fd`` is readable."""

    def unwatch(self, fd: int) -> None:
        """Stop calling the handler of ``fd``."""

    def schedule(self, delay: float) -> None:
        """Reconcile in ``delay`` seconds at the latest."""


def is_ready(
    question: Question,
    probing: Iterable[HidDevice],
    input_nodes: Iterable[InputNode],
    taken: Container[str],
) -> bool:
    """Return whether a device has all its input nodes, and the relay has taken each of them.

    ``probing`` are the HID devices whose drivers may still create input nodes. ``taken`` contains
    sysfs paths of input nodes.
    """
    if any(map(question.is_about, probing)):
        return False
    own = [node for node in input_nodes if node.hid and question.is_about(node.hid)]
    return bool(own) and all(node.sysfs_path in taken for node in own)


def listen(store: DescriptorStore, prefix: str) -> socket.socket | None:
    """Return the socket ``PREFIX/grabs``, or log why it cannot be created and return None.

    The socket is kept in the store, so that bluetoothd also waits for a relay that is restarting.
    """
    name = f"{prefix}/grabs"
    try:
        return store.socket(_STORED, partial(_bind, name))
    except OSError as error:
        _log.warning(
            "the first keys of a keyboard can reach the console, because the relay cannot listen"
            ' on the socket @%s: %s. "ss -xlp" shows whether another program uses it',
            name,
            error,
        )
        return None


def _bind(name: str) -> socket.socket:
    listener = socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET)
    try:
        listener.bind(f"\0{name}")
        listener.listen()
    except OSError:
        listener.close()
        raise
    return listener


class Questions:
    """Receives the questions of bluetoothd on ``listener``, and keeps them until the answer."""

    def __init__(self, listener: socket.socket | None, loop: Loop) -> None:
        self._listener = listener
        self._loop = loop
        self._connections: dict[socket.socket, Question | None] = {}
        if listener is not None:
            listener.setblocking(False)
            loop.watch(listener.fileno(), partial(self._accept, listener))

    @property
    def is_asked(self) -> bool:
        """Whether a question waits for its answer."""
        return any(self._connections.values())

    def answer(self, may_deliver: Callable[[Question], bool]) -> None:
        """Answer each question for which ``may_deliver`` returns True."""
        for connection, question in list(self._connections.items()):
            if question is not None and may_deliver(question):
                with suppress(OSError):  # bluetoothd has stopped waiting
                    connection.send(b"1")
                self._end(connection)

    def close(self) -> None:
        """Close all sockets, without an answer."""
        for connection in list(self._connections):
            self._end(connection)
        if self._listener is not None:
            self._listener.close()

    def _accept(self, listener: socket.socket) -> None:
        try:
            connection, _ = listener.accept()
        except BlockingIOError:
            return
        # Every user of the host can connect to an abstract socket.
        peer = connection.getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED, _CREDENTIALS.size)
        _, user, _ = _CREDENTIALS.unpack(peer)
        if user != os.geteuid():
            connection.close()
            return
        connection.setblocking(False)
        self._connections[connection] = None
        self._loop.watch(connection.fileno(), partial(self._receive, connection))

    def _receive(self, connection: socket.socket) -> None:
        try:
            match = _QUESTION.fullmatch(connection.recv(_MAX_PACKET))
        except BlockingIOError:
            return
        except OSError:
            match = None
        if match is None:
            self._end(connection)
            return
        self._connections[connection] = Question(*match[0].decode().upper().split())
        self._loop.schedule(0)

    def _end(self, connection: socket.socket) -> None:
        del self._connections[connection]
        self._loop.unwatch(connection.fileno())
        connection.close()
