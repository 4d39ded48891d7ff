"""Asks a radio whether it still answers."""

from __future__ import annotations

import asyncio
import socket
import struct
from collections.abc import Collection
from contextlib import closing

from bluezclient import _hci
from bluezclient._address import Address
from bluezclient.kernel import _links, _radios
from bluezclient.kernel._liveness import ANSWER_WITHIN, LONGEST_POSTPONEMENT
from bluezclient.kernel._radios import CountedRadio

# Read Local Version Information (Core, Vol 4 Part E 7.4.1). Every radio must answer it, and it
# changes nothing in the radio.
_READ_VERSION = 0x1001
_POLL = 0.05  # seconds


class Probe:
    """Tests whether a radio answers, by sending it a harmless command.

    An answer is noticed however late it arrives. The constructor and the methods raise OSError if
    the radio is unplugged. `send` also raises it if the radio is switched off.
    """

    def __init__(self, index: int) -> None:
        self._socket = _hci.open_replies(index, _READ_VERSION)

    def send(self) -> None:
        """Send the command Read Local Version Information to the radio, without waiting."""
        self._socket.send(struct.pack("<BHB", 1, _READ_VERSION, 0))

    def is_answered(self) -> bool:
        """Return whether the radio has answered the command since this probe was created."""
        try:
            return bool(self._socket.recv(1, socket.MSG_PEEK))
        except BlockingIOError:
            return False

    def close(self) -> None:
        """Close the probe's HCI socket."""
        self._socket.close()


async def unresponsive_radios(unused: Collection[Address] = ()) -> frozenset[int]:
    """Return the indexes of the radios that are on, but neither answer nor send data.

    The radios in `unused` are not probed. This takes ten seconds if a radio does not answer, and up
    to 25 seconds more while the kernel is trying to connect an LE device.
    """
    radios = [
        radio
        for radio in _radios.read_all().values()
        if radio.is_up and radio.address not in unused
    ]
    verdicts = await asyncio.gather(*map(_is_unresponsive, radios))
    return frozenset(radio.index for radio, silent in zip(radios, verdicts, strict=True) if silent)


async def _is_unresponsive(radio: CountedRadio) -> bool:
    try:
        await _wait_until_not_connecting(radio.index)
        with closing(Probe(radio.index)) as probe:
            probe.send()
            for _ in range(int(ANSWER_WITHIN / _POLL)):
                if probe.is_answered():
                    return False
                await asyncio.sleep(_POLL)
    except OSError:  # the radio was switched off or unplugged meanwhile
        return False
    later = _radios.read_all().get(radio.index)
    return later is not None and later.is_up and not later.has_sent_data_since(radio)


async def _wait_until_not_connecting(index: int) -> None:
    with _hci.open_socket() as hci:
        for _ in range(int(LONGEST_POSTPONEMENT / _POLL)):
            if not _links.is_connecting(hci, index):
                return
            await asyncio.sleep(_POLL)
