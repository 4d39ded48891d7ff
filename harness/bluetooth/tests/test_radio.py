"""`harness.bluetooth.dongle` splits a stream into HCI packets, and changes the address of a radio."""

from __future__ import annotations

import pytest

from harness.bluetooth.dongle import first_packet, with_address

PACKETS = {
    "a command": "01 030c 00",
    "a command with parameters": "01 0520 02 0102",
    "data": "02 0120 0300 aabbcc",
    "voice": "03 0100 02 aabb",
    "an event": "04 0e 04 01030c00",
    "isochronous data, whose length has two other bits": "05 0100 0180 aa",
}


@pytest.mark.parametrize("text", PACKETS.values(), ids=PACKETS.keys())
def test_first_packet_returns_only_complete_packets(text: str) -> None:
    packet = bytes.fromhex(text)
    for following in (b"", b"\x04", b"\x04\x0e\x04"):
        assert first_packet(packet + following) == packet
    for end in range(len(packet)):
        assert first_packet(packet[:end]) == b""


def test_the_address_is_replaced_only_in_the_reply_that_has_it() -> None:
    reply = bytes.fromhex("040e0a01 0910 00 000000 01aa00")
    address = bytes.fromhex("060504030201")
    assert with_address(reply, address) == reply[:7] + address
    assert with_address(reply, b"") == reply
    other = bytes.fromhex("040e0401030c00")
    assert with_address(other, address) == other
