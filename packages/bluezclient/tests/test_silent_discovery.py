"""A window starts its discovery again when it hears nothing. The clock is simulated."""

import asyncio

import pytest
from bluezclient.testing import Peer

from .conftest import ADAPTER, PAD

pytestmark = pytest.mark.looptime

START, STOP = "StartDiscovery", "StopDiscovery"


def discovery_calls(fake):
    return [call.member for call in fake.calls if call.member in (START, STOP)]


@pytest.mark.parametrize(("seconds", "restarts"), [(19, 0), (25, 1), (45, 2)])
async def test_discovery_starts_again_after_each_silence(client, fake_bluez, seconds, restarts):
    async with client.pairing_window(ADAPTER):
        await asyncio.sleep(seconds)
    await asyncio.sleep(60)
    assert discovery_calls(fake_bluez) == [START, STOP] * (1 + restarts)


async def test_a_discovery_that_hears_a_device_in_each_round_goes_on(client, fake_bluez):
    fake_bluez.peers.append(peer := Peer(PAD))
    async with client.pairing_window(ADAPTER):
        for _ in range(5):
            await asyncio.sleep(16)
            peer.rssi -= 1
        assert discovery_calls(fake_bluez) == [START]


async def test_discovery_stays_off_after_a_pairing(client, fake_bluez):
    fake_bluez.peers.append(Peer(PAD))
    async with client.pairing_window(ADAPTER) as window:
        await window.pair(PAD)
        await asyncio.sleep(60)
        assert discovery_calls(fake_bluez) == [START, STOP]


@pytest.mark.parametrize("error", ["InProgress", "NotReady", "Failed"])
async def test_a_window_survives_a_restart_that_fails(client, fake_bluez, error):
    async with client.pairing_window(ADAPTER):
        fake_bluez.fail_next(START, error, "refused")
        await asyncio.sleep(45)
        assert discovery_calls(fake_bluez) == [START, STOP, START, START, STOP, START]


async def test_a_radio_that_is_off_is_left_alone_and_then_gets_a_whole_round(client, fake_bluez):
    async with client.pairing_window(ADAPTER):
        await client.set_powered(ADAPTER, False)
        await asyncio.sleep(35)
        await client.set_powered(ADAPTER, True)
        await asyncio.sleep(19)
        assert discovery_calls(fake_bluez) == [START, START]
