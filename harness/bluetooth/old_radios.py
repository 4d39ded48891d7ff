"""Make a virtual radio look like an older Bluetooth radio to the kernel.

btvirt emulates Bluetooth 5.2, and its old LE commands do not reach a device that advertises with
the extended commands. So this module translates the old commands to extended commands, and
translates the events back. Section numbers refer to the Core specification 5.4, Vol 4 Part E.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Literal

# "4.0" is like the CSR8510: LE without LL Privacy and without extended commands. "classic" lacks
# LE.
Generation = Literal["4.0", "classic"]

_COMMAND = 1
_EVENT = 4
_COMMAND_COMPLETE = 0x0E
_COMMAND_STATUS = 0x0F
_LE_EVENT = 0x3E
_UNKNOWN_COMMAND = 0x01
_VERSION = 0x1001
_COMMANDS = 0x1002
_FEATURES = 0x1003
_MORE_FEATURES = 0x1004
_LE_EVENT_MASK = 0x2001
_LE_FEATURES = 0x2003
_LAST_OF_4_0 = 0x201F
_LAST_OF_LE = 0x23FF
_SCAN_PARAMETERS = 0x200B
_SCAN = 0x200C
_CONNECT = 0x200D
_EXTENDED = {_SCAN_PARAMETERS: 0x2041, _SCAN: 0x2042, _CONNECT: 0x2043}
_OLD = {new: old for old, new in _EXTENDED.items()}
_CONNECTED = 0x0A
_ADVERTISEMENT = 0x0D
_LAST_OLD_EVENT = 0x05
# The types of extended reports for legacy advertisements (7.7.65.13), and their old types.
_REPORT_TYPES = {0x13: 0, 0x15: 1, 0x12: 2, 0x10: 3, 0x1B: 4, 0x1A: 4}


class OldRadio:
    """A filter between the kernel and a newer radio, which imitates an older generation.

    `refused` lists the opcodes that the kernel has sent although this generation lacks them.
    """

    def __init__(
        self,
        generation: Generation,
        to_radio: Callable[[bytes], None],
        to_host: Callable[[bytes], None],
    ) -> None:
        self._has_le = generation != "classic"
        self._to_radio = to_radio
        self._to_host = to_host
        self.refused: list[int] = []

    def from_host(self, packet: bytes) -> None:
        """Translate a packet from the kernel for the newer radio, or refuse a too new command."""
        opcode = int.from_bytes(packet[1:3], "little")
        first_unknown = _LAST_OF_4_0 + 1 if self._has_le else _LE_EVENT_MASK
        if packet[0] != _COMMAND:
            self._to_radio(packet)
        elif first_unknown <= opcode <= _LAST_OF_LE:
            self.refused.append(opcode)
            self._to_host(_event(_COMMAND_STATUS, bytes([_UNKNOWN_COMMAND, 1]) + packet[1:3]))
        else:
            data = _extended_parameters(opcode, packet[4:])
            code = _EXTENDED.get(opcode, opcode).to_bytes(2, "little")
            self._to_radio(bytes([_COMMAND]) + code + bytes([len(data)]) + data)

    def from_radio(self, packet: bytes) -> None:
        """Translate a packet from the newer radio to its old form, and pass it to the kernel."""
        code = packet[1] if packet[0] == _EVENT else 0
        if code == _COMMAND_COMPLETE:
            opcode = int.from_bytes(packet[4:6], "little")
            packet = packet[:4] + _old_opcode(packet[4:6]) + self._old_reply(opcode, packet[6:])
        elif code == _COMMAND_STATUS:
            packet = packet[:5] + _old_opcode(packet[5:7])
        elif code == _LE_EVENT:
            packet = _old_le_event(packet) if self._has_le else b""
        if packet:
            self._to_host(packet)

    def _old_reply(self, opcode: int, values: bytes) -> bytes:
        """Remove the newer features from a reply, which begins with its status."""
        reply = bytearray(values)
        if opcode == _VERSION:
            reply[1] = reply[4] = 6 if self._has_le else 4  # Bluetooth 4.0 and 2.1
        elif opcode == _COMMANDS:  # 6.27: the commands of LE 4.0 are in the octets 24 to 28
            kept = 29 if self._has_le else 24
            reply[1 + kept :] = bytes(len(reply) - 1 - kept)
            reply[1 + 28] &= 0x7F
        elif opcode == _LE_FEATURES:
            reply[1:9] = b"\1" + bytes(7)  # only encryption
        elif opcode == _FEATURES:
            reply[1:9] = self._old_features(reply[1:9])
        elif opcode == _MORE_FEATURES:
            reply[2] = 1  # the last page; Secure Connections would be on page 2
            if reply[1] == 0:
                reply[3:11] = self._old_features(reply[3:11])
        return bytes(reply)

    def _old_features(self, features: bytearray) -> bytearray:
        if not self._has_le:  # Vol 2 Part C 3.3
            features[4] &= ~0x40
            features[6] &= ~0x02
        return features


def _extended_parameters(opcode: int, data: bytes) -> bytes:
    """Return the parameters of the extended form of a command (7.8.64 to 7.8.66)."""
    only_1m_phy = b"\1"
    if opcode == _SCAN_PARAMETERS:
        return data[5:7] + only_1m_phy + data[:5]
    if opcode == _SCAN:
        return data + bytes(4)
    if opcode == _CONNECT:
        return data[4:5] + data[12:13] + data[5:12] + only_1m_phy + data[:4] + data[13:]
    if opcode == _LE_EVENT_MASK:  # the newer radio has to send the events that are translated
        return data[:1] + bytes([data[1] | 0x12]) + data[2:]
    return data


def _old_opcode(code: bytes) -> bytes:
    opcode = int.from_bytes(code, "little")
    return _OLD.get(opcode, opcode).to_bytes(2, "little")


def _old_le_event(packet: bytes) -> bytes:
    """Return the Bluetooth 4.0 form of an LE event, or b"" if there is none (7.7.65)."""
    if packet[3] == _CONNECTED:
        return _event(_LE_EVENT, b"\1" + packet[4:15] + packet[27:])
    if packet[3] == _ADVERTISEMENT and packet[5] in _REPORT_TYPES:
        kind = bytes([_REPORT_TYPES[packet[5]]])
        data = packet[28 : 29 + packet[28]]
        return _event(_LE_EVENT, b"\2\1" + kind + packet[7:14] + data + packet[18:19])
    return packet if packet[3] <= _LAST_OLD_EVENT else b""


def _event(code: int, body: bytes) -> bytes:
    return bytes([_EVENT, code, len(body)]) + body
