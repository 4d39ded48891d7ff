"""The kernel's own view of connections, which a raw HCI socket shows without any capability.

Such a socket gets the replies to commands, but no data, no key and no event of LE
(net/bluetooth/hci_sock.c, hci_sec_filter).
"""

from __future__ import annotations

import asyncio
import ctypes
import fcntl
import socket
import struct
from collections.abc import Callable, Mapping, Set
from contextlib import ExitStack, suppress
from dataclasses import dataclass

from bluezclient import Address, PermissionDenied
from bluezclient.storage import kernel_adapters

_AF_BLUETOOTH, _BTPROTO_HCI, _SOL_HCI, _HCI_FILTER = 31, 1, 0, 2
_HCIGETCONNLIST, _MAX_LINKS = 0x800448D4, 64
# struct hci_conn_list_req and struct hci_conn_info of include/net/bluetooth/hci_sock.h
_REQUEST, _LINK = struct.Struct("=HH"), struct.Struct("=2x6sBxH4x")
_LE_LINK, _BT_CONNECT = 0x80, 5
_EVENT, _COMMAND_COMPLETE, _COMMAND_STATUS = 4, 0x0E, 0x0F
# LE Create Connection, its extended form, and LE Create Connection Cancel (Core, Vol 4 Part E 7.8).
_ATTEMPTS, _CANCEL = (b"\x0d\x20", b"\x43\x20"), b"\x0e\x20"


@dataclass(frozen=True, slots=True)
class Links:
    """The devices to which a radio has a link, and the LE devices that it is still connecting.

    `cancelled` counts the attempts to connect an LE device that the kernel has given up.
    """

    established: frozenset[Address] = frozenset()
    connecting: frozenset[Address] = frozenset()
    cancelled: int = 0


class KernelLinks:
    """Calls `changed` when the kernel begins or gives up an attempt to connect an LE device."""

    def __init__(self, changed: Callable[[], None]) -> None:
        self._changed = changed
        self._sockets: dict[Address, tuple[int, socket.socket]] = {}
        self._cancelled: dict[Address, int] = {}

    def read(self, radios: Set[Address]) -> Mapping[Address, Links]:
        """Follow these radios and no others. Those that the kernel does not show are left out."""
        for radio in self._sockets.keys() - radios:
            self._close(radio)
        links = {}
        for radio in radios:
            with suppress(OSError, PermissionDenied):
                if radio in self._sockets or self._open(radio):
                    links[radio] = self._links(radio)
        return links

    def _open(self, radio: Address) -> bool:
        indexes = [known.index for known in kernel_adapters() if known.address == radio]
        if not indexes:
            return False
        with ExitStack() as stack:
            kind = socket.SOCK_RAW | socket.SOCK_NONBLOCK
            hci = stack.enter_context(socket.socket(_AF_BLUETOOTH, kind, _BTPROTO_HCI))
            events = 1 << _COMMAND_COMPLETE | 1 << _COMMAND_STATUS
            hci.setsockopt(_SOL_HCI, _HCI_FILTER, struct.pack("=3I4x", 1 << _EVENT, events, 0))
            # Python binds such a socket only if it was built with the headers of BlueZ.
            address = struct.pack("=3H", _AF_BLUETOOTH, indexes[0], 0)
            if ctypes.CDLL(None).bind(hci.fileno(), address, len(address)):
                return False
            stack.pop_all()
        self._sockets[radio] = indexes[0], hci
        asyncio.get_running_loop().add_reader(hci, self._receive, radio)
        return True

    def _close(self, radio: Address) -> None:
        _, hci = self._sockets.pop(radio)
        asyncio.get_running_loop().remove_reader(hci)
        hci.close()

    def _receive(self, radio: Address) -> None:
        try:
            event = self._sockets[radio][1].recv(16)
        except BlockingIOError:
            return
        except OSError:  # it was unplugged
            self._close(radio)
            return
        if event[1] == _COMMAND_COMPLETE and event[4:6] == _CANCEL:
            self._cancelled[radio] = self._cancelled.get(radio, 0) + 1
            self._changed()
        elif event[1] == _COMMAND_STATUS and event[5:7] in _ATTEMPTS:
            self._changed()

    def _links(self, radio: Address) -> Links:
        index, hci = self._sockets[radio]
        reply = bytearray(_REQUEST.pack(index, _MAX_LINKS) + bytes(_MAX_LINKS * _LINK.size))
        fcntl.ioctl(hci, _HCIGETCONNLIST, reply, True)
        _, count = _REQUEST.unpack_from(reply)
        links = [
            (Address.from_little_endian(address), (kind, state) == (_LE_LINK, _BT_CONNECT))
            for address, kind, state in _LINK.iter_unpack(reply[_REQUEST.size :])
        ][:count]
        return Links(
            frozenset(address for address, is_connecting in links if not is_connecting),
            frozenset(address for address, is_connecting in links if is_connecting),
            self._cancelled.get(radio, 0),
        )
