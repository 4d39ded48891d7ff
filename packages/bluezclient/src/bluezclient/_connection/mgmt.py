"""Reads from the kernel's management socket why connections end.

BlueZ before 5.83 has no signal `Device1.Disconnected`; only mgmt event 0x000C reports the cause
(BlueZ `doc/mgmt-protocol.rst`, Device Disconnected). The socket needs CAP_NET_ADMIN in the initial
network namespace. Before Python 3.14, the socket module cannot bind an HCI channel, so this module
calls bind() of libc.
"""

from __future__ import annotations

import asyncio
import contextlib
import socket
import struct
from collections.abc import Callable, Iterator
from dataclasses import dataclass

from bluezclient import _hci
from bluezclient._address import Address
from bluezclient._errors import PermissionDenied, Unavailable
from bluezclient._reasons import DisconnectCause

_HCI_DEV_NONE = 0xFFFF
_HCI_CHANNEL_CONTROL = 3
_HEADER = struct.Struct("<HHH")
_DEVICE_DISCONNECTED = 0x000C
_DISCONNECTED_BODY = 8
_MAX_FRAME = 1024


@dataclass(frozen=True, slots=True)
class Disconnection:
    """The end of one connection: the adapter's index (0 for hci0), the device and the cause."""

    index: int
    device: Address
    cause: DisconnectCause


def parse(frame: bytes) -> Disconnection | None:
    """Parse a management frame; returns None for truncated frames and other events."""
    if len(frame) < _HEADER.size:
        return None
    opcode, index, length = _HEADER.unpack_from(frame)
    body = frame[_HEADER.size :]
    if opcode != _DEVICE_DISCONNECTED or length != len(body) or length < _DISCONNECTED_BODY:
        return None
    return Disconnection(
        index, Address.from_little_endian(body[:6]), DisconnectCause.from_mgmt(body[7])
    )


def open_socket() -> socket.socket:
    """Open a non-blocking management socket.

    Raises `PermissionDenied` without CAP_NET_ADMIN, and `Unavailable` if the kernel or the network
    namespace has no Bluetooth.
    """
    try:
        control = _hci.open_socket()
    except PermissionError as error:
        raise PermissionDenied(f"the kernel refuses a management socket: {error}") from error
    except OSError as error:
        raise Unavailable(f"no Bluetooth in this kernel or network namespace: {error}") from error
    try:
        _hci.bind(control, _HCI_DEV_NONE, _HCI_CHANNEL_CONTROL)
    except OSError as error:
        control.close()
        text = f"the kernel refuses the management channel: {error.strerror}"
        raise PermissionDenied(text) from error
    return control


@contextlib.contextmanager
def disconnections(callback: Callable[[Disconnection], None]) -> Iterator[None]:
    """Call `callback` in the event loop for every disconnection while the block runs."""
    loop = asyncio.get_running_loop()
    with open_socket() as control:

        def read() -> None:
            with contextlib.suppress(BlockingIOError):
                disconnection = parse(control.recv(_MAX_FRAME))
                if disconnection is not None:
                    callback(disconnection)

        loop.add_reader(control, read)
        try:
            yield
        finally:
            loop.remove_reader(control)
