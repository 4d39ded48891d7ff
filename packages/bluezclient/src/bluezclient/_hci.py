"""Opens raw HCI sockets, and reads the kernel's list of radios through them.

Such a socket needs no capability. Without one, it may send only the commands that read information.
It receives the replies to commands, but no data, no keys and no LE events
(net/bluetooth/hci_sock.c, hci_sec_filter). The ioctls are in include/net/bluetooth/hci_sock.h.
"""

from __future__ import annotations

import ctypes
import errno
import fcntl
import os
import socket
import struct
from contextlib import ExitStack

COMMAND_COMPLETE = 0x0E
COMMAND_STATUS = 0x0F
# The errors of `open_socket` if the kernel has no Bluetooth for this process.
NO_BLUETOOTH = (errno.EAFNOSUPPORT, errno.EPROTONOSUPPORT)
_EVENT = 4
_AF_BLUETOOTH = 31
_BTPROTO_HCI = 1
_SOL_HCI = 0
_HCI_FILTER = 2
_HCIGETDEVLIST = 0x800448D2
_HCIGETDEVINFO = 0x800448D3
_MAX_RADIOS = 16
# struct hci_dev_list_req: u16 count, padding; then per device u16 index, padding, u32 flags.
_LIST_HEADER = struct.Struct("=H2x")
_LIST_ENTRY = struct.Struct("=H2xI")
_INFO_SIZE = 128  # more than struct hci_dev_info needs


def open_socket() -> socket.socket:
    """Return a raw HCI socket that is not bound to a radio. Raises OSError."""
    return socket.socket(_AF_BLUETOOTH, socket.SOCK_RAW | socket.SOCK_NONBLOCK, _BTPROTO_HCI)


def open_replies(index: int, opcode: int = 0) -> socket.socket:
    """Return a socket that receives the replies of the radio with this index. Raises OSError.

    With an `opcode` it receives only the replies to that command, and otherwise all replies.
    """
    with ExitStack() as stack:
        hci = stack.enter_context(open_socket())
        events = 1 << COMMAND_COMPLETE | 1 << COMMAND_STATUS
        hci.setsockopt(_SOL_HCI, _HCI_FILTER, struct.pack("=3IH2x", 1 << _EVENT, events, 0, opcode))
        bind(hci, index)
        stack.pop_all()
    return hci


def bind(hci: socket.socket, index: int, channel: int = 0) -> None:
    """Bind a socket to a radio and a channel, by default the raw one. Raises OSError."""
    # Python binds such a socket only if it was built with the headers of BlueZ.
    address = struct.pack("=3H", _AF_BLUETOOTH, index, channel)
    if ctypes.CDLL(None, use_errno=True).bind(hci.fileno(), address, len(address)):
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))


def read_infos(hci: socket.socket) -> list[bytes]:
    """Return the struct hci_dev_info of each radio, sorted by index. Raises OSError.

    Nothing is sent to a radio.
    """
    listed = bytearray(_LIST_HEADER.pack(_MAX_RADIOS) + bytes(_MAX_RADIOS * _LIST_ENTRY.size))
    fcntl.ioctl(hci, _HCIGETDEVLIST, listed, True)
    infos = []
    for index in sorted(indexes_in(bytes(listed))):
        info = bytearray(struct.pack("=H", index).ljust(_INFO_SIZE, b"\0"))
        try:
            fcntl.ioctl(hci, _HCIGETDEVINFO, info, True)
        except OSError as error:
            if error.errno != errno.ENODEV:  # with ENODEV, the radio was unplugged just now
                raise
        else:
            infos.append(bytes(info))
    return infos


def indexes_in(reply: bytes) -> list[int]:
    """Return the indexes of the radios in a reply to HCIGETDEVLIST."""
    (count,) = _LIST_HEADER.unpack_from(reply)
    entries = reply[_LIST_HEADER.size :][: count * _LIST_ENTRY.size]
    return [index for index, _ in _LIST_ENTRY.iter_unpack(entries)]
