"""Asks the kernel about its radios, and each radio whether it still answers."""

from __future__ import annotations

import asyncio
from contextlib import closing

from bluezclient import Address

from ..observe import hci
from ..observe.hci import KernelRadio, Probe
from ..observe.unresponsive_radio_reset import ANSWER_WITHIN

_POLL = 0.05  # seconds


def kernel_radios() -> dict[int, KernelRadio]:
    """Return the kernel's radios by their index; empty if this process cannot see them."""
    try:
        with hci.open_socket() as socket:
            return {radio.index: radio for radio in hci.read_radios(socket)}
    except OSError:
        return {}


async def unresponsive_radios(unused: frozenset[Address]) -> frozenset[int]:
    """Return the indexes of the radios that are on, but neither answer nor deliver data.

    The radios in `unused` are not probed.
    """
    radios = [
        radio for radio in kernel_radios().values() if radio.is_up and radio.address not in unused
    ]
    verdicts = await asyncio.gather(*map(_is_unresponsive, radios))
    return frozenset(radio.index for radio, silent in zip(radios, verdicts, strict=True) if silent)


async def _is_unresponsive(radio: KernelRadio) -> bool:
    try:
        with closing(Probe(radio.index)) as probe:
            probe.send()
            for _ in range(int(ANSWER_WITHIN / _POLL)):
                if probe.is_answered():
                    return False
                await asyncio.sleep(_POLL)
    except OSError:  # the radio was switched off or unplugged meanwhile
        return False
    later = kernel_radios().get(radio.index)
    return later is not None and later.is_up and later.data == radio.data
