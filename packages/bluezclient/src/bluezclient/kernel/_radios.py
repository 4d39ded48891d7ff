"""Reads the state of the kernel's radios, whether bluetoothd can use them or not."""

from __future__ import annotations

import logging
import socket
import struct
from dataclasses import dataclass, fields
from functools import cache

from bluezclient import _hci
from bluezclient._address import Address
from bluezclient._model import State

_log = logging.getLogger("bluezclient")

# These members of struct hci_dev_info (include/net/bluetooth/hci_sock.h): dev_id, bdaddr, flags,
# features, acl_mtu, and the counters cmd_tx, evt_rx and acl_tx.
_INFO = struct.Struct("=H8x6sIx8s15xH14xIII20x")
_UP = 1 << 0
_INIT = 1 << 1
_RAW = 1 << 8
# The position of "LE Supported" among a radio's features (Core, Vol 2 Part C 3.3).
_LE_BYTE = 4  # the index of the byte
_LE_BIT = 0x40  # the mask within that byte
# The kernel hands a radio only as many packets as the radio has buffers, and then waits until the
# radio reports that a connection has carried them (Core, Vol 4 Part E 4.1). Radios have far fewer
# buffers than this. If one had more, its reset would only come somewhat later.
_MOST_BUFFERS = 64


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

    @property
    def name(self) -> str:
        """The kernel's name of the radio, such as hci0."""
        return f"hci{self.index}"

    def has_failed_set_up(self, bluez: State | None = None) -> bool:
        """Return whether the kernel has given up initialising the radio.

        The initialisation has four stages, and the kernel shows no flag for a failure after the
        second (net/bluetooth/hci_sync.c, hci_init_sync). Such a radio is down, and the kernel hides
        it from bluetoothd, whose state is `bluez`. A healthy radio looks the same for a moment
        after it was plugged in.
        """
        if self.is_up or self.is_initialising:
            return False
        if self.is_unconfigured or not self.has_answered:
            return True
        if bluez is None or not bluez.available:
            return False
        return all(path.rpartition("/")[2] != self.name for path in bluez.adapters)


@dataclass(frozen=True, slots=True, kw_only=True)
class CountedRadio(KernelRadio):
    """A radio together with the kernel's counters of its packets.

    Received data is not counted here, because it proves nothing. A serial line without framing
    delivers random data packets, and the kernel counts them before it looks for their connection
    (net/bluetooth/hci_core.c, hci_acldata_packet and hci_scodata_packet).
    """

    commands: int = 0
    events: int = 0
    # The data packets that the kernel has handed to the radio.
    sent: int = 0

    def has_sent_data_since(self, earlier: CountedRadio) -> bool:
        """Return whether a connection of the radio has carried outgoing data, such as sound."""
        return self.sent - earlier.sent > _MOST_BUFFERS

    def without_counters(self) -> KernelRadio:
        """Return the state of the radio alone, which does not change with each packet."""
        return KernelRadio(**{item.name: getattr(self, item.name) for item in fields(KernelRadio)})


def parse_radio(info: bytes) -> CountedRadio:
    """Return the radio that a reply to HCIGETDEVINFO describes."""
    index, address, flags, features, mtu, commands, events, sent = _INFO.unpack_from(info)
    return CountedRadio(
        index=index,
        address=Address.from_little_endian(address) or None,
        is_up=flags & (_UP | _INIT) == _UP,
        is_initialising=bool(flags & _INIT),
        is_unconfigured=bool(flags & _RAW),
        has_answered=mtu > 0,
        supports_le=bool(features[_LE_BYTE] & _LE_BIT),
        commands=commands,
        events=events,
        sent=sent,
    )


def read_radios(hci: socket.socket) -> list[CountedRadio]:
    """Return all radios of the kernel. Nothing is sent to a radio. Raises OSError."""
    return [parse_radio(info) for info in _hci.read_infos(hci)]


def read_all(*, strict: bool = False) -> dict[int, CountedRadio]:
    """Return the kernel's radios and their counters by index. `kernel_radios` explains `strict`."""
    try:
        with _hci.open_socket() as hci:
            return {radio.index: radio for radio in read_radios(hci)}
    except OSError as error:
        if not strict:
            warn_of_blindness(error)
        elif error.errno not in _hci.NO_BLUETOOTH:
            raise
        return {}


def warn_of_blindness(error: OSError) -> None:
    """Log why no radio can be seen, once in a process. Otherwise all radios would seem healthy."""
    _warn_once(error.strerror or str(error))


@cache
def _warn_once(reason: str) -> None:
    _log.warning(
        "this process cannot see the kernel's radios, so it reports no fault of a radio (%s); the"
        " kernel needs Bluetooth, and a container needs the host's network",
        reason,
    )


def kernel_radios(*, strict: bool = False) -> dict[int, KernelRadio]:
    """Return the kernel's radios by their index; empty if this process cannot see them.

    With `strict`, no warning is logged, and OSError is raised if the kernel has Bluetooth but
    refuses to list its radios. A radio has no address for about a second after it was plugged in.
    """
    return {index: radio.without_counters() for index, radio in read_all(strict=strict).items()}
