"""List the radios that the kernel has initialised, through its Bluetooth management socket.

A radio that did not answer its first reset in time is in /sys like any other, but the management
interface does not list it. The packet layout is from the kernel's Bluetooth Management API
(bluez, doc/mgmt.rst) and sockaddr_hci of include/net/bluetooth/hci_sock.h.
"""

from __future__ import annotations

import ctypes
import os
import socket
import struct

_NO_DEVICE = 0xFFFF
_CONTROL_CHANNEL = 3
_READ_INDEX_LIST = 0x0003
_COMMAND_COMPLETE = 0x0001
# Event, index, length; then the command's opcode, its status, and the number of radios.
_REPLY = struct.Struct("<HHHHBH")


def radios() -> list[int]:
    """Return the indexes of the initialised radios, 0 for hci0."""
    with socket.socket(socket.AF_BLUETOOTH, socket.SOCK_RAW, socket.BTPROTO_HCI) as sock:
        _bind(sock)
        sock.settimeout(10)
        sock.send(struct.pack("<HHH", _READ_INDEX_LIST, _NO_DEVICE, 0))
        while True:
            # The socket also delivers events of other radios, some of which are only a header.
            indexes = parse_index_list(sock.recv(1024))
            if indexes is not None:
                return indexes


def parse_index_list(packet: bytes) -> list[int] | None:
    """Return the indexes in a reply to Read Index List, or None for any other packet."""
    if len(packet) < _REPLY.size:
        return None
    event, _, _, opcode, status, count = _REPLY.unpack_from(packet)
    if (event, opcode, status) != (_COMMAND_COMPLETE, _READ_INDEX_LIST, 0):
        return None
    return sorted(struct.unpack_from(f"<{count}H", packet, _REPLY.size))


def _bind(sock: socket.socket) -> None:
    """Bind the socket to the control channel, which Python's bind() cannot do."""
    address = struct.pack("<HHH", socket.AF_BLUETOOTH, _NO_DEVICE, _CONTROL_CHANNEL)
    libc = ctypes.CDLL(None, use_errno=True)
    if libc.bind(sock.fileno(), address, len(address)):
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))
