"""Connect guest/radio.py of the node to a radio of btvirt that cannot report the size of a key.

Linux asks for that size when a link has been encrypted, and refuses L2CAP channels until it has the
answer. The gamepad on the host is much faster than an emulated node, so it would open its channels
before. With a radio that lacks the command, Linux assumes the full size at once
(hci_read_enc_key_size in net/bluetooth/hci_event.c).
"""

from __future__ import annotations

import asyncio
import re

from harness.bluetooth.dongle import PEER_SOCKET, first_packet

# The reply to Read Local Supported Commands up to octet 20, and the bit of Read Encryption Key Size in
# that octet (Core, Vol 4 Part E 6.27).
_COMMANDS = re.compile(rb"\x04\x0e\x44.\x02\x10\x00.{20}", re.DOTALL)
_KEY_SIZE = 1 << 4


async def serve(from_node: asyncio.StreamReader, to_node: asyncio.StreamWriter) -> None:
    """Forward the packets of QEMU's connection in both directions."""
    from_radio, to_radio = await asyncio.open_unix_connection(PEER_SOCKET)
    await asyncio.gather(_forward(from_node, to_radio), _forward(from_radio, to_node))


async def _forward(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    pending = b""
    while data := await reader.read(65536):
        pending += data
        while packet := bytearray(first_packet(pending)):
            pending = pending[len(packet) :]
            if header := _COMMANDS.match(packet):
                packet[header.end()] &= ~_KEY_SIZE
            writer.write(packet)
