"""Reads the addresses of the adapters from the kernel, even before bluetoothd has started.

A raw HCI socket has two ioctls for this (`include/net/bluetooth/hci_sock.h`,
`net/bluetooth/hci_core.c`: hci_get_dev_list, hci_get_dev_info). For about a second after an adapter
was plugged in, the kernel does not know its address yet and returns zeros.
"""

from __future__ import annotations

import errno
import struct
from dataclasses import dataclass

from bluezclient import _hci
from bluezclient._address import Address
from bluezclient._errors import PermissionDenied

# struct hci_dev_info: u16 index, char name[8], bdaddr[6] lowest octet first, and more.
_INFO_ADDRESS = slice(10, 16)
_NO_BLUETOOTH = (errno.EAFNOSUPPORT, errno.EPROTONOSUPPORT)


@dataclass(frozen=True, slots=True)
class KernelAdapter:
    """One HCI device; `index` is 0 for hci0, `address` is None while it is not known yet."""

    index: int
    address: Address | None


def has_bluetooth_sockets() -> bool:
    """Return whether the kernel lets this process use Bluetooth.

    It never does in a container with a network namespace of its own, even if the host has adapters
    (`net/bluetooth/af_bluetooth.c`, bt_sock_create).
    """
    try:
        _hci.open_socket().close()
    except OSError as error:
        return error.errno not in _NO_BLUETOOTH
    return True


def kernel_adapters() -> tuple[KernelAdapter, ...]:
    """Return the HCI devices of this network namespace, sorted by index.

    Returns an empty tuple if the kernel has no Bluetooth. Raises `PermissionDenied` if the kernel
    refuses to open the socket.
    """
    try:
        with _hci.open_socket() as hci:
            return tuple(map(parse_device_info, _hci.read_infos(hci)))
    except PermissionError as error:
        raise PermissionDenied(f"the kernel refuses an HCI socket: {error}") from error
    except OSError as error:
        if error.errno in _NO_BLUETOOTH:
            return ()
        raise


def parse_device_list(reply: bytes) -> list[int]:
    """Return the indexes in an HCIGETDEVLIST reply."""
    return _hci.indexes_in(reply)


def parse_device_info(reply: bytes) -> KernelAdapter:
    """Return the index and the address in an HCIGETDEVINFO reply."""
    (index,) = struct.unpack_from("=H", reply)
    return KernelAdapter(index, Address.from_little_endian(reply[_INFO_ADDRESS]) or None)
