"""Reads the kernel's own list of Bluetooth connections, which can differ from bluetoothd's.

It uses raw HCI sockets, which need no capability for that.
"""

from __future__ import annotations

import asyncio
import fcntl
import socket
import struct
from collections.abc import Callable, Mapping, Set
from contextlib import suppress
from dataclasses import dataclass, field, replace

from bluezclient._address import Address
from bluezclient._hci import COMMAND_COMPLETE, COMMAND_STATUS, open_replies
from bluezclient.kernel._radios import kernel_radios

_HCIGETCONNLIST = 0x800448D4
_MAX_LINKS = 64
# struct hci_conn_list_req and struct hci_conn_info of include/net/bluetooth/hci_sock.h
_REQUEST = struct.Struct("=HH")
_LINK = struct.Struct("=2x6sBxHI")
_ACL_LINK = 0x01
_LE_LINK = 0x80
_BT_CONNECTED = 1
_BT_CONNECT = 5
_BT_CONFIG = 7
_HCI_LM_ENCRYPT = 0x04
# LE Create Connection, its extended form, and LE Create Connection Cancel (Core, Vol 4 Part E 7.8).
_ATTEMPTS = (b"\x0d\x20", b"\x43\x20")
_CANCEL = b"\x0e\x20"
# The kernel sends Read Remote Supported Features as soon as a classic link is up (7.1.21).
_READ_FEATURES = b"\x1b\x04"
# Remote Name Request (7.1.19): its header, and after the address the page scan mode R2, a reserved
# byte and no clock offset.
_NAME_REQUEST = b"\x01\x19\x04\x0a"
_PAGE_SCAN = b"\x02\x00\x00\x00"


@dataclass(frozen=True, slots=True)
class Links:
    """The connections of one radio, as the kernel lists them.

    * `established`: the devices to which the radio has a link.
    * `connecting`: the LE devices that the kernel is still trying to connect.
    * `cancelled`: how many attempts to connect an LE device the kernel was seen to give up.
    * `encrypted`: the devices whose link is encrypted.
    * `classic`: the devices that have a working Bluetooth Classic link.
    """

    established: frozenset[Address] = frozenset()
    connecting: frozenset[Address] = frozenset()
    cancelled: int = 0
    encrypted: frozenset[Address] = frozenset()
    classic: frozenset[Address] = field(default=frozenset(), kw_only=True)


class KernelLinks:
    """Reads the connections of radios from the kernel, and watches its attempts to connect.

    `changed` is called when the kernel begins or gives up an attempt to connect an LE device.
    """

    _reported_commands: tuple[bytes, ...] = _ATTEMPTS

    def __init__(self, changed: Callable[[], None]) -> None:
        self._changed = changed
        self._sockets: dict[Address, tuple[int, socket.socket]] = {}
        self._cancelled: dict[Address, int] = {}

    def read(self, radios: Set[Address]) -> Mapping[Address, Links]:
        """Return the kernel's connections on each of these radios, and stop watching all others.

        A radio that the kernel does not show is left out of the result.
        """
        for radio in self._sockets.keys() - radios:
            self._close(radio)
        links = {}
        for radio in radios:
            with suppress(OSError):
                if radio in self._sockets or self._open(radio):
                    links[radio] = self._links(radio)
        return links

    def _open(self, radio: Address) -> bool:
        radios = kernel_radios(strict=True).values()
        indexes = [known.index for known in radios if known.address == radio]
        if not indexes:
            return False
        hci = open_replies(indexes[0])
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
        except OSError:  # the radio was unplugged
            self._close(radio)
            return
        if event[1] == COMMAND_COMPLETE and event[4:6] == _CANCEL:
            self._cancelled[radio] = self._cancelled.get(radio, 0) + 1
            self._changed()
        elif event[1] == COMMAND_STATUS and event[5:7] in self._reported_commands:
            self._changed()

    def _links(self, radio: Address) -> Links:
        index, hci = self._sockets[radio]
        return replace(_read_links(hci, index), cancelled=self._cancelled.get(radio, 0))


class ClassicLinks(KernelLinks):
    """Reads the connections of radios, and calls `changed` when a classic link has come up."""

    _reported_commands = (_READ_FEATURES,)

    def ask_for_name(self, radio: Address, device: Address) -> None:
        """Let a radio that `read` has returned ask a device for its name, without waiting."""
        address = device.value.to_bytes(6, "little")
        with suppress(OSError):  # the radio was switched off or unplugged just now
            self._sockets[radio][1].send(_NAME_REQUEST + address + _PAGE_SCAN)


def is_connecting(hci: socket.socket, index: int) -> bool:
    """Return whether the kernel is trying to connect an LE device through this radio."""
    try:
        return bool(_read_links(hci, index).connecting)
    except OSError:  # the radio was unplugged
        return False


def _read_links(hci: socket.socket, index: int) -> Links:
    reply = bytearray(_REQUEST.pack(index, _MAX_LINKS) + bytes(_MAX_LINKS * _LINK.size))
    fcntl.ioctl(hci, _HCIGETCONNLIST, reply, True)
    _, count = _REQUEST.unpack_from(reply)
    established = set()
    connecting = set()
    encrypted = set()
    classic = set()
    for raw, kind, state, mode in list(_LINK.iter_unpack(reply[_REQUEST.size :]))[:count]:
        address = Address.from_little_endian(raw)
        if (kind, state) == (_LE_LINK, _BT_CONNECT):
            connecting.add(address)
        else:
            established.add(address)
        if mode & _HCI_LM_ENCRYPT:
            encrypted.add(address)
        if kind == _ACL_LINK and state in (_BT_CONFIG, _BT_CONNECTED):
            classic.add(address)
    return Links(
        frozenset(established),
        frozenset(connecting),
        encrypted=frozenset(encrypted),
        classic=frozenset(classic),
    )
