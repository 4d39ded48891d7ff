"""Give the node's kernel the radio of the host, through /dev/vhci.

Not with btattach: when the radio is switched off, its line discipline discards the bytes that it has
not read (hci_uart_flush in drivers/bluetooth/hci_ldisc.c). If that cuts the event of a last
disconnection, the reply to the next reset is taken for its rest, and the radio stays off.
"""

import os
import threading
import time
from contextlib import suppress

_CREATE_PRIMARY = b"\xff\x00"  # drivers/bluetooth/hci_vhci.c
# ACL data and events -> the bytes of the header, and of the length at its end (Core, Vol 4 Part E 5.4).
_HEADERS = {b"\x02": (4, 2), b"\x04": (2, 1)}
# LE Read Remote Features Complete (7.7.65.4) takes a real radio some connection intervals, and btvirt no time.
# bluetoothd would then answer Connect before it signals Connected, which bleak takes for a disconnection.
_LE_FEATURES = b"\x04\x3e\x0c\x04"
_FEATURES_TAKE = 0.2  # seconds


def _to_host(vhci: int, port: int) -> None:
    with open(port, "wb", closefd=False) as host:
        while packet := os.read(vhci, 4096):
            host.write(packet)
            host.flush()


def _to_kernel(port: int, vhci: int) -> None:
    """vhci takes one whole packet with each write."""
    with open(port, "rb", closefd=False) as host:
        while kind := host.read(1):
            size, width = _HEADERS[kind]
            header = host.read(size)
            packet = kind + header + host.read(int.from_bytes(header[-width:], "little"))
            if packet.startswith(_LE_FEATURES):
                time.sleep(_FEATURES_TAKE)
            with suppress(OSError):  # ENXIO while the radio is off (hci_recv_frame)
                os.write(vhci, packet)


def _main() -> None:
    port = os.open("/dev/virtio-ports/radio", os.O_RDWR)
    vhci = os.open("/dev/vhci", os.O_RDWR)
    os.write(vhci, _CREATE_PRIMARY)
    os.read(vhci, 4096)  # the number of the new radio
    threading.Thread(target=_to_host, args=(vhci, port), daemon=True).start()
    _to_kernel(port, vhci)


if __name__ == "__main__":
    _main()
