"""A virtual Bluetooth radio, which connects the kernel (/dev/vhci) to the emulator btvirt."""

from __future__ import annotations

import contextlib
import os
import re
import select
import socket
import threading
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Self

from harness.bluetooth import mgmt
from harness.bluetooth.line import Line
from harness.bluetooth.link_layer import LinkLayer
from harness.bluetooth.old_radios import Generation, OldRadio
from harness.vm.daemon import POLL_SECONDS, DaemonError
from harness.waiting import StateTimeoutError, wait_until

PEER_SOCKET = Path("/tmp/bt-server-bredrle")
# The kernel waits two seconds for the first answer of a new radio (HCI_CMD_TIMEOUT) and then never
# tries again. An emulated machine on a busy host may need longer.
_SETUP_ATTEMPTS = 6


# HCI packet type -> the size of its header, and the position and width of the length field in that
# header. The types are command, ACL data, synchronous data, event and isochronous data (Core, Vol 4
# Part A 2).
_HEADERS = {1: (3, 2, 1), 2: (4, 2, 2), 3: (3, 2, 1), 4: (2, 1, 1), 5: (4, 2, 2)}
_VENDOR = 0xFF
_CREATE_PRIMARY = 0x00
_EXTERNAL_CONFIGURATION = 0x40  # drivers/bluetooth/hci_vhci.c
_LE_READ_SUPPORTED_STATES = 0x201C
_PLUG_SECONDS = 15


class Dongle:
    """A virtual radio that can be unplugged and plugged in again, like a USB dongle.

    The kernel may give it another index each time, but its address stays the same. Its packets pass
    through `line`, `old_radio` and `link_layer` to one of btvirt's sockets, which stays connected
    while the radio is unplugged. Use it as a context manager, which plugs the radio in.

    Arguments:
    - `address`: an address to report to the kernel in place of btvirt's address. Such a radio
      cannot connect to a controller.
    - `index`: the index that the radio has to get; see `plug`.
    - `generation`: the older kind of radio to imitate. Without it, `old_radio` is None.
    """

    def __init__(
        self, address: str = "", index: int | None = None, generation: Generation | None = None
    ) -> None:
        self._index = index
        self._options = _CREATE_PRIMARY
        self._address = bytes.fromhex(address.replace(":", ""))[::-1]
        self._btvirt = socket.socket(socket.AF_UNIX)
        self._vhci: int | None = None
        self._lock = threading.Lock()
        self._ended = False
        self._pending = b""
        self.line = Line(self._from_line, self._to_host)
        self.link_layer = LinkLayer(self._to_radio, self._from_link_layer)
        self.old_radio = generation and OldRadio(
            generation, self.link_layer.from_host, self.line.from_radio
        )
        self._forwarder = threading.Thread(target=self._run, daemon=True)

    def __enter__(self) -> Self:
        self._btvirt.connect(str(PEER_SOCKET))
        self._forwarder.start()
        self.plug(self._index)
        return self

    def __exit__(self, *_: object) -> None:
        self.unplug()
        self._ended = True
        self._forwarder.join()
        self._btvirt.close()

    def plug(self, wanted: int | None = None) -> int:
        """Plug the radio in, wait until the kernel has initialised it, and return its index.

        If `wanted` is given, such as 0 for hci0, retry until the radio gets that index. The kernel
        frees the index of an unplugged radio only after some time.
        """
        end = time.monotonic() + _SETUP_ATTEMPTS * _PLUG_SECONDS
        while time.monotonic() < end:
            index = self._create()
            if wanted in (None, index) and self._is_initialised(index):
                return index
            self.unplug()
            time.sleep(POLL_SECONDS)
        raise DaemonError("the kernel does not initialise the dongle")

    def _is_initialised(self, index: int) -> bool:
        """Wait until the kernel has initialised the radio. Return False after a timeout."""
        try:
            return wait_until(
                lambda: index in mgmt.radios(), seconds=_PLUG_SECONDS, interval=POLL_SECONDS
            )
        except StateTimeoutError:
            return False

    def unplug(self) -> None:
        """Unplug the radio, which ends its connections."""
        with self._lock:
            if self._vhci is not None:
                os.close(self._vhci)
                self._vhci = None

    def _create(self) -> int:
        vhci = os.open("/dev/vhci", os.O_RDWR | os.O_NONBLOCK)
        os.write(vhci, bytes([_VENDOR, self._options]))
        select.select([vhci], [], [], _PLUG_SECONDS)
        response = os.read(vhci, 260)
        assert response[0] == _VENDOR, response
        with self._lock:
            self._vhci = vhci
        return int.from_bytes(response[2:4], "little")

    def _run(self) -> None:
        """Forward packets in both directions, in a thread. Drop packets for an unplugged radio."""
        while not self._ended:
            with self._lock:
                vhci = self._vhci
            watched = [self._btvirt.fileno(), *([] if vhci is None else [vhci])]
            try:
                ready, _, _ = select.select(watched, [], [], 0.1)
            except OSError:  # EBADF: `unplug` has just closed the descriptor
                continue
            with self._lock, contextlib.suppress(OSError):
                if self._btvirt.fileno() in ready:
                    self._receive(self._btvirt.recv(65536))
                if vhci is not None and vhci == self._vhci and vhci in ready:
                    self.line.from_host(os.read(vhci, 65536))
                self.line.tick()
                self.link_layer.tick()

    def _receive(self, data: bytes) -> None:
        self._pending += data
        while packet := first_packet(self._pending):
            self._pending = self._pending[len(packet) :]
            self.link_layer.from_radio(packet)

    def _from_line(self, packet: bytes) -> None:
        (self.old_radio or self.link_layer).from_host(packet)

    def _from_link_layer(self, packet: bytes) -> None:
        (self.old_radio or self.line).from_radio(packet)

    def _to_radio(self, packet: bytes) -> None:
        self._btvirt.sendall(packet)

    def _to_host(self, packet: bytes) -> None:
        if self._vhci is not None:
            os.write(self._vhci, with_address(packet, self._address))


class FailingDongle(Dongle):
    """A radio whose set-up does not complete. `index` is its index once it is plugged in.

    It ignores a late command of the set-up, as the radio of a Raspberry Pi does at some boots
    (raspberrypi/linux issue 6462). With `unconfigured`, the kernel instead waits for a user to
    configure the radio, as it does for a Broadcom radio that has its factory address.
    """

    def __init__(self, *, unconfigured: bool = False) -> None:
        super().__init__()
        self.index = -1
        if unconfigured:
            self._options = _EXTERNAL_CONFIGURATION
        else:
            self.line.ignored.add(_LE_READ_SUPPORTED_STATES)

    def plug(self, wanted: int | None = None) -> int:
        """Plug the radio in, and return its index at once."""
        self.index = self._create()
        return self.index


@contextlib.contextmanager
def without_firmware() -> Iterator[int]:
    """Plug in a radio that answers no command, as if its firmware were missing. Yield its index."""
    vhci = os.open("/dev/vhci", os.O_RDWR)
    try:
        os.write(vhci, bytes([_VENDOR, _CREATE_PRIMARY]))
        yield int.from_bytes(os.read(vhci, 260)[2:4], "little")
    finally:
        os.close(vhci)


def first_packet(stream: bytes) -> bytes:
    """Return the first complete HCI packet of a stream (H4), or b"" if it is incomplete."""
    if not stream:
        return b""
    header, position, width = _HEADERS[stream[0]]
    if len(stream) < 1 + header:
        return b""
    length = int.from_bytes(stream[1 + position : 1 + position + width], "little")
    size = 1 + header + (length & 0x3FFF if stream[0] == 5 else length)
    return stream[:size] if len(stream) >= size else b""


# The start of the reply to Read BD_ADDR (Core, Vol 4 Part E 7.4.6). The address follows.
_ADDRESS = re.compile(rb"\x04\x0e\x0a.\x09\x10\x00", re.DOTALL)


def with_address(packet: bytes, address: bytes) -> bytes:
    """Return the packet, with `address` substituted if the packet is a reply to Read BD_ADDR.

    An empty `address` leaves every packet unchanged.
    """
    header = _ADDRESS.match(packet)
    return packet[: header.end()] + address if header and address else packet
