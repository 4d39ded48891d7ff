"""Reads the state of the kernel's radios, whether bluetoothd can use them or not."""

from __future__ import annotations

import socket
import struct
from dataclasses import dataclass

from bluezclient import _hci
from bluezclient.address import Address

# These members of struct hci_dev_info (include/net/bluetooth/hci_sock.h): dev_id, bdaddr, flags,
# features, acl_mtu, and the counters cmd_tx, evt_rx, acl_rx and sco_rx.
_INFO = struct.Struct("=H8x6sIx8s15xH14xII4xI4xI8x")
_UP = 1 << 0
_INIT = 1 << 1
_RAW = 1 << 8
# The position of "LE Supported" among a radio's features (Core, Vol 2 Part C 3.3).
_LE_BYTE = 4  # the index of the byte
_LE_BIT = 0x40  # the mask within that byte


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

    @property
    def has_failed_set_up(self) -> bool:
        """Whether the kernel has given up initialising the radio, as it does without firmware."""
        return not (self.has_answered or self.is_initialising or self.is_unconfigured)


@dataclass(frozen=True, slots=True, kw_only=True)
class CountedRadio(KernelRadio):
    """A radio together with the kernel's counters of its packets."""

    # These counters rise with each command to the radio, and each event and data packet from it.
    commands: int = 0
    events: int = 0
    data: int = 0


def parse_radio(info: bytes) -> CountedRadio:
    """Return the radio that a reply to HCIGETDEVINFO describes."""
    index, address, flags, features, mtu, commands, events, acl, sound = _INFO.unpack_from(info)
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
        data=acl + sound,
    )


def read_radios(hci: socket.socket) -> list[CountedRadio]:
    """Return all radios of the kernel. Nothing is sent to a radio. Raises OSError."""
    return [parse_radio(info) for info in _hci.read_infos(hci)]


def read_all() -> dict[int, CountedRadio]:
    """Return the kernel's radios and their counters by index; empty if they cannot be read."""
    try:
        with _hci.open_socket() as hci:
            return {radio.index: radio for radio in read_radios(hci)}
    except OSError:
        return {}


def kernel_radios() -> dict[int, KernelRadio]:
    """Return the kernel's radios by their index; empty if this process cannot see them."""
    return dict(read_all())
