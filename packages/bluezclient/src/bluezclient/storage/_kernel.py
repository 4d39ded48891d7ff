"""Finds out whether this process can use the kernel's Bluetooth at all."""

from __future__ import annotations

from bluezclient import _hci


def has_bluetooth_sockets() -> bool:
    """Return whether the kernel lets this process use Bluetooth.

    It never does in a container with a network namespace of its own, even if the host has adapters
    (`net/bluetooth/af_bluetooth.c`, bt_sock_create).
    """
    try:
        _hci.open_socket().close()
    except OSError as error:
        return error.errno not in _hci.NO_BLUETOOTH
    return True
