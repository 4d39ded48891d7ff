"""A bonded LE device that wakes just as a window opens makes Linux 5.10 stop its scan."""

import asyncio

import pytest
from bluezclient import Address

from .test_pairing import TIMEOUT

pytestmark = [pytest.mark.lab, pytest.mark.release("old-kernel")]


@pytest.mark.parametrize("answers", [True, False])
async def test_a_gamepad_is_found_although_a_remote_wakes_while_discovery_starts(
    client, adapter, virtual_radios, remote, dualsense, answers
):
    from harness.waiting import wait_until

    radio = virtual_radios.dongles[0].link_layer
    await remote.advertise()
    async with client.pairing_window(adapter) as window:
        await window.pair(Address(remote.address), deadline=TIMEOUT)
    await remote.wait_usable()
    await remote.sleep()
    await asyncio.to_thread(wait_until, lambda: radio.scanning, seconds=TIMEOUT)
    radio.delays = True
    await remote.wake()
    await asyncio.to_thread(wait_until, lambda: radio.delayed, seconds=TIMEOUT)
    if not answers:
        await remote.hide()
    async with client.pairing_window(adapter) as window:
        await dualsense.advertise()
        assert (await window.pair(Address(dualsense.address))).bonded
    await remote.wake()
    await remote.wait_usable()
