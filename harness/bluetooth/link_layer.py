"""Emulate the LE features of a real radio that btvirt lacks: filters, privacy, and failures.

Section numbers refer to the Core specification 5.4. As in HCI, a peer is identified by 7 bytes: the
type of its address, and the address with its last byte first.
"""

from __future__ import annotations

import struct
import time
from collections.abc import Callable
from typing import Literal

from cryptography.hazmat.primitives.ciphers import Cipher, algorithms, modes

# The ways in which an LE connection can fail. liken's Go operator has traced both on real radios.
# - "error": the connection completes with 0x3e, Connection Failed to be Established.
# - "quiet": the connection completes, but the device sends nothing more, and a disconnection takes
#   longer than the 2 s that the kernel waits for it.
Fault = Literal["error", "quiet"]

_COMMAND = 1
_DATA = 2
_EVENT = 4
_DISCONNECT = 0x0406
_CREATE_CONNECTION = 0x2043
_CANCEL = 0x200E
_UPDATE = 0x2013
_ACCEPT = 0x2020
_REFUSE = 0x2021
_DISCONNECTED = 0x05
_COMMAND_COMPLETE = 0x0E
_COMMAND_STATUS = 0x0F
_LE_EVENT = 0x3E
_UPDATED = 0x03
_REQUEST = 0x06
_CONNECTED = 0x0A
_ADVERTISEMENT = 0x0D
_DIRECTED = 0x04  # a bit in the type of an advertising report
_NOT_ESTABLISHED = 0x3E
_NO_RESPONSE = 0x22
_UNKNOWN_CONNECTION = 0x02
_QUIET_HANDLE = struct.pack("<H", 0x0E00)  # btvirt has no such handle
_ATTEMPT_SECONDS = 0.1
_DISCONNECTION_SECONDS = 3.0


class LinkLayer:
    """A filter between the kernel and one radio of btvirt, which adds the missing LE features.

    Attributes:
    - `fault`: how the next LE connection fails. It is reset to None after that failure.
    - `scanning`: whether the radio listens for advertisements.
    - `keys`: the resolving list, which maps each peer to its identity resolving key.
    - `delays`: whether the next advertisement is held back until the host sends a packet, as if the
      two had crossed.
    - `delayed`: the advertising report that is being held back.
    """

    def __init__(self, to_radio: Callable[[bytes], None], to_host: Callable[[bytes], None]) -> None:
        self._to_radio = to_radio
        self._to_host = to_host
        self.fault: Fault | None = None
        self.delays = False
        self._command = self.delayed = b""
        self._reset()

    def _reset(self) -> None:
        self.scanning = self._filters = self._resolves = self._connects = False
        self._drops_duplicates = False
        self._reported: set[bytes] = set()
        self.keys: dict[bytes, bytes] = {}
        self._accepted: set[bytes] = set()
        self._device_privacy: set[bytes] = set()
        self._on_air: dict[bytes, bytes] = {}
        self._requests: dict[bytes, bytes] = {}
        self._later: list[tuple[float, bytes]] = []

    def from_host(self, packet: bytes) -> None:
        """Pass a packet from the kernel on to btvirt, or answer it in btvirt's place."""
        opcode = int.from_bytes(packet[1:3], "little")
        data = packet[4:]
        self._report_delayed()
        if packet[0] != _COMMAND:
            if packet[0] != _DATA or (opcode & 0xFFF).to_bytes(2, "little") != _QUIET_HANDLE:
                self._to_radio(packet)
        elif opcode == _CREATE_CONNECTION and self.fault:
            self._fail(packet)
        elif opcode == _CREATE_CONNECTION and self._resolves and data[2:9] in self.keys:
            self._to_radio(packet[:6] + self._on_air.get(data[2:9], data[2:9]) + packet[13:])
        elif opcode in _FOR_A_LINK and data[:2] == _QUIET_HANDLE:
            self._accept(packet)
            if opcode == _DISCONNECT:
                ended = _event(_DISCONNECTED, b"\0" + _QUIET_HANDLE + bytes([_NO_RESPONSE]))
                self._later.append((time.monotonic() + _DISCONNECTION_SECONDS, ended))
        elif opcode in (_ACCEPT, _REFUSE) and data[:2] in self._requests:
            updated = self._requests.pop(data[:2])
            self._to_host(_event(_COMMAND_COMPLETE, b"\1" + packet[1:3] + b"\0" + data[:2]))
            if opcode == _ACCEPT:
                self._to_host(updated)
        else:
            if opcode == _UPDATE:
                self._requests[data[:2]] = b""
            self._command = packet
            self._to_radio(packet)

    def from_radio(self, packet: bytes) -> None:
        """Pass a packet from btvirt on to the kernel, after filtering or rewriting it."""
        code = packet[1] if packet[0] == _EVENT else 0
        if code == _COMMAND_COMPLETE and packet[4:7] == self._command[1:3] + b"\0":
            self._follow(int.from_bytes(packet[4:6], "little"), self._command[4:])
        elif code == _COMMAND_STATUS and packet[5:7] == struct.pack("<H", _CREATE_CONNECTION):
            self._connects |= packet[3] == 0
        elif code == _COMMAND_COMPLETE and packet[4:6] == struct.pack("<H", _CANCEL):
            packet = self._cancel(packet)
        elif code == _LE_EVENT and packet[3] == _ADVERTISEMENT:
            packet = self._without_duplicate(self._advertisement(packet))
            if packet and self.delays:
                self.delays = False
                self.delayed = packet
                packet = b""
        elif code == _LE_EVENT and packet[3] == _CONNECTED:
            self._connects = False
            packet = self._connection(packet)
        elif code == _LE_EVENT and packet[3] == _UPDATED:
            packet = self._update(packet)
        if packet:
            self._to_host(packet)

    def tick(self) -> None:
        """Send the scheduled events that are due to the kernel."""
        for due in [due for due in self._later if due[0] <= time.monotonic()]:
            self._later.remove(due)
            self._to_host(due[1])

    def _report_delayed(self) -> None:
        if self.delayed:
            self._to_host(self.delayed)
            self.delayed = b""

    def _follow(self, opcode: int, data: bytes) -> None:
        """Record the state that a successful HCI command has set (Vol 4 Part E 7.8)."""
        match opcode:
            case 0x0C03:
                self._reset()
            case 0x202D:
                self._resolves = bool(data[0])
            case 0x2041:
                self._filters = bool(data[1] & 1)
            case 0x2042:
                self.scanning = bool(data[0])
                self._drops_duplicates = bool(data[1])
                self._reported.clear()
            case _:
                self._change_lists(opcode, data)

    def _change_lists(self, opcode: int, data: bytes) -> None:
        peer = data[:7]
        match opcode:
            case 0x2010:
                self._accepted.clear()
            case 0x2011:
                self._accepted.add(peer)
            case 0x2012:
                self._accepted.discard(peer)
            case 0x2027:
                self.keys[peer] = data[7:23][::-1]
                self._device_privacy.discard(peer)
            case 0x2028:
                self.keys.pop(peer, None)
            case 0x2029:
                self.keys.clear()
            case 0x204E:
                (self._device_privacy.add if data[7] else self._device_privacy.discard)(peer)

    def _identity(self, peer: bytes) -> bytes | None:
        """Return the identity that a private address resolves to, or None (Vol 6 Part B 6.3)."""
        keys = self.keys.items() if self._resolves and peer[0] == 1 else ()
        return next((known for known, key in keys if _has_made(key, peer[:0:-1])), None)

    def _advertisement(self, packet: bytes) -> bytes:
        """Return an advertising report as the host gets it, or b"" if it is filtered out.

        See Vol 6 Part B 4.3.3 and 4.7.
        """
        peer = packet[7:14]
        identity = self._identity(peer)
        has_to_be_private = any(self.keys.get(peer, b"")) and peer not in self._device_privacy
        if self._resolves and has_to_be_private:
            return b""
        if self._filters and (identity or peer) not in self._accepted:
            return b""
        if identity is None:
            return packet
        self._on_air[identity] = peer
        return packet[:7] + _resolved(identity) + packet[14:]

    def _without_duplicate(self, report: bytes) -> bytes:
        """Return an advertising report, or b"" if it repeats a directed advertisement of this scan.

        btvirt ignores Filter_Duplicates (Vol 4 Part E 7.8.65), which would give the kernel another
        chance to connect every 3 ms. Undirected advertisements are not filtered, so they stand for
        a device whose data changes, or a radio whose memory for duplicates is full.
        """
        if not (report and report[5] & _DIRECTED and self._drops_duplicates):
            return report
        peer = report[7:14]
        if peer in self._reported:
            return b""
        self._reported.add(peer)
        return report

    def _connection(self, packet: bytes) -> bytes:
        """Return a connection event that names the peer's identity beside its private address.

        The event is unchanged if the address does not resolve. See Vol 4 Part E 7.7.65.10.
        """
        if identity := self._identity(packet[8:15]):
            return packet[:8] + _resolved(identity) + packet[15:21] + packet[9:15] + packet[27:]
        return packet

    def _cancel(self, refusal: bytes) -> bytes:
        """Replace btvirt's refusal to cancel an LE connection attempt with a success.

        btvirt refuses every cancellation (Vol 4 Part E 7.8.13), after which Linux 5.10 connects no
        LE device any more. Return the event for the host, which is `refusal` if no attempt is
        running.
        """
        if not self._connects:
            return refusal
        self._connects = False
        self._to_host(refusal[:6] + b"\0")
        return _event(_LE_EVENT, bytes([_CONNECTED, _UNKNOWN_CONNECTION]) + bytes(29))

    def _update(self, packet: bytes) -> bytes:
        """Turn a connection update that the device began into a request to the host.

        See Vol 4 Part E 7.7.65.6. btvirt grants every update, and has already told the device so. A
        refusal is therefore visible only in the host's answer.
        """
        handle = packet[5:7]
        interval = packet[7:9]
        if self._requests.pop(handle, None) == b"":  # the host began this update
            return packet
        self._requests[handle] = packet
        return _event(_LE_EVENT, bytes([_REQUEST]) + handle + interval + packet[7:13])

    def _fail(self, command: bytes) -> None:
        status = _NOT_ESTABLISHED if self.fault == "error" else 0
        peer = command[6:13]
        timing = struct.pack("<HHHB", 40, 0, 42, 0)
        body = bytes([_CONNECTED, status]) + _QUIET_HANDLE + b"\0" + peer + bytes(12) + timing
        self._accept(command)
        self._later.append((time.monotonic() + _ATTEMPT_SECONDS, _event(_LE_EVENT, body)))
        self.fault = None

    def _accept(self, command: bytes) -> None:
        self._to_host(_event(_COMMAND_STATUS, b"\0\1" + command[1:3]))


# The commands that refer to a connection: Disconnect, Read Remote Version, and for LE Connection
# Update, Read Remote Features, Enable Encryption and Read All Remote Features.
_FOR_A_LINK = (_DISCONNECT, 0x041D, _UPDATE, 0x2016, 0x2019, 0x2088)


def _has_made(key: bytes, address: bytes) -> bool:
    """Return whether `address` is a resolvable private address that was made with `key`.

    This uses the function ah of Vol 3 Part H 2.2.2. Both arguments begin with their highest byte.
    """
    cipher = Cipher(algorithms.AES(key), modes.ECB()).encryptor()
    return address[0] >> 6 == 1 and cipher.update(bytes(13) + address[:3])[13:] == address[3:]


def _resolved(identity: bytes) -> bytes:
    return bytes([identity[0] | 2]) + identity[1:]


def _event(code: int, body: bytes) -> bytes:
    return bytes([_EVENT, code, len(body)]) + body
