"""Reads the state of the kernel's radios through a raw HCI socket, which needs no capability.

Without a capability, such a socket may send only the commands that read information. It receives
the replies to commands, but no data, no keys and no LE events (net/bluetooth/hci_sock.c,
hci_sec_filter).
"""

from __future__ import annotations

import ctypes
import errno
import fcntl
import os
import socket
import struct
from contextlib import ExitStack
from dataclasses import dataclass

from bluezclient import Address
from bluezclient.storage.kernel import parse_device_list

EVENT = 4
COMMAND_COMPLETE = 0x0E
COMMAND_STATUS = 0x0F
_AF_BLUETOOTH = 31
_BTPROTO_HCI = 1
_SOL_HCI = 0
_HCI_FILTER = 2
_HCIGETDEVLIST = 0x800448D2
_HCIGETDEVINFO = 0x800448D3
_MAX_RADIOS = 16
# These members of struct hci_dev_info (include/net/bluetooth/hci_sock.h): dev_id, bdaddr, flags,
# features, acl_mtu, and the counters cmd_tx, evt_rx, acl_rx and sco_rx.
_INFO = struct.Struct("=H8x6sIx8s15xH14xII4xI4xI8x")
_UP = 1 << 0
_INIT = 1 << 1
_RAW = 1 << 8
# The position of "LE Supported" among a radio's features (Core, Vol 2 Part C 3.3).
_LE_BYTE = 4  # the index of the byte
_LE_BIT = 0x40  # the mask within that byte
# Read Local Version Information (Core, Vol 4 Part E 7.4.1). Every radio must answer it, and it
# changes nothing.
_READ_VERSION = 0x1001


@dataclass(frozen=True, slots=True, kw_only=True)
class KernelRadio:
    """One radio as the kernel shows it, whether bluetoothd can use it or not."""

    index: int
    address: Address | None = None
    # The radio is switched on, and the kernel has finished initialising it.
    is_up: bool = True
    # The kernel is loading the radio's firmware, or sending its first commands.
    is_initialising: bool = False
    # The kernel waits for a user to give the radio an address (HCI_UNCONFIGURED).
    is_unconfigured: bool = False
    # The radio has reported the size of its buffers, which it does early in its initialisation.
    has_answered: bool = True
    supports_le: bool = True
    # These counters rise with each command to the radio, and each event and data packet from it.
    commands: int = 0
    events: int = 0
    data: int = 0

    @property
    def name(self) -> str:
        """The kernel's name of the radio, such as hci0."""
        return f"hci{self.index}"

    @property
    def has_failed_set_up(self) -> bool:
        """Whether the kernel has given up initialising the radio, as it does without firmware."""
        return not (self.has_answered or self.is_initialising or self.is_unconfigured)


def parse_radio(info: bytes) -> KernelRadio:
    """Return the radio that a reply to HCIGETDEVINFO describes."""
    index, address, flags, features, mtu, commands, events, acl, sound = _INFO.unpack_from(info)
    return KernelRadio(
        index=index,
        address=Address.from_little_endian(address) or None,
        is_up=flags & (_UP | _INIT) == _UP,
        is_initialising=bool(flags & _INIT),
        is_unconfigured=bool(flags & _RAW),
        has_answered=mtu > 0,
        supports_le=bool(features[_LE_BYTE] & _LE_BIT),
        commands=commands,
        events=events,
        data=acl + sound,
    )


def open_socket() -> socket.socket:
    """Return a raw HCI socket that is not bound to a radio. Raises OSError."""
    return socket.socket(_AF_BLUETOOTH, socket.SOCK_RAW | socket.SOCK_NONBLOCK, _BTPROTO_HCI)


def read_radios(hci: socket.socket) -> list[KernelRadio]:
    """Return all radios of the kernel. Nothing is sent to a radio. Raises OSError."""
    listed = bytearray(struct.pack("=H2x", _MAX_RADIOS) + bytes(8 * _MAX_RADIOS))
    fcntl.ioctl(hci, _HCIGETDEVLIST, listed, True)
    radios = []
    for index in sorted(parse_device_list(bytes(listed))):
        info = bytearray(struct.pack("=H", index).ljust(_INFO.size, b"\0"))
        try:
            fcntl.ioctl(hci, _HCIGETDEVINFO, info, True)
        except OSError as error:
            if error.errno != errno.ENODEV:  # with ENODEV, the radio was unplugged just now
                raise
        else:
            radios.append(parse_radio(bytes(info)))
    return radios


def open_replies(index: int, opcode: int = 0) -> socket.socket:
    """Return a socket that receives the replies of the radio with this index. Raises OSError.

    With an `opcode` it receives only the replies to that command, and otherwise all replies.
    """
    with ExitStack() as stack:
        hci = stack.enter_context(open_socket())
        events = 1 << COMMAND_COMPLETE | 1 << COMMAND_STATUS
        hci.setsockopt(_SOL_HCI, _HCI_FILTER, struct.pack("=3IH2x", 1 << EVENT, events, 0, opcode))
        # Python binds such a socket only if it was built with the headers of BlueZ.
        address = struct.pack("=3H", _AF_BLUETOOTH, index, 0)
        if ctypes.CDLL(None, use_errno=True).bind(hci.fileno(), address, len(address)):
            raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))
        stack.pop_all()
    return hci


class Probe:
    """Tests whether a radio answers, by sending it a harmless command.

    An answer is noticed however late it arrives. The constructor and the methods raise OSError if
    the radio is unplugged. `send` also raises it if the radio is switched off.
    """

    def __init__(self, index: int) -> None:
        self._socket = open_replies(index, _READ_VERSION)

    def send(self) -> None:
        """Send the command Read Local Version Information to the radio, without waiting."""
        self._socket.send(struct.pack("<BHB", 1, _READ_VERSION, 0))

    def is_answered(self) -> bool:
        """Return whether the radio has answered the command since this probe was created."""
        try:
            return bool(self._socket.recv(1, socket.MSG_PEEK))
        except BlockingIOError:
            return False

    def close(self) -> None:
        """Close the probe's HCI socket."""
        self._socket.close()
