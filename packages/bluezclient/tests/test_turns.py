"""A pairing window leaves the radio time to hear a sleeping LE device that wakes."""

import asyncio
from itertools import groupby, pairwise

import pytest
from bluezclient import Address

from .conftest import ADAPTER, PAD

pytestmark = pytest.mark.looptime

HCI0 = "/org/bluez/hci0"
REMOTE = {"UUIDs": ["00001812-0000-1000-8000-00805f9b34fb"]}
DIRECTED_SECONDS = 1.28


def filters(fake):
    """Return each change of the transport, with its time."""
    calls = (call for call in fake.calls if call.member == "SetDiscoveryFilter")
    turns = groupby(calls, lambda call: call.arguments[0]["Transport"].value)
    return [(transport, next(same).at) for transport, same in turns]


def lengths(fake, transport):
    """Return how many seconds each finished turn of this transport has lasted."""
    return [end - start for (name, start), (_, end) in pairwise(filters(fake)) if name == transport]


async def search(client, **options):
    async with client.pairing_window(ADAPTER, **options):
        await asyncio.sleep(60)


async def test_le_searches_are_short_and_bredr_searches_are_whole(client, fake_bluez):
    fake_bluez.add_device(HCI0, PAD, **REMOTE)
    await search(client)
    assert sum(lengths(fake_bluez, "auto")) < DIRECTED_SECONDS / 2  # as the window opens
    assert len(lengths(fake_bluez, "le")) >= 10
    assert max(lengths(fake_bluez, "le")) < DIRECTED_SECONDS / 2
    assert lengths(fake_bluez, "bredr")[1:] == pytest.approx([5.12] * 10, abs=0.01)


async def test_a_bredr_device_without_a_name_gets_a_search_that_ends_by_itself(client, fake_bluez):
    fake_bluez.add_device(HCI0, PAD, **REMOTE)
    fake_bluez.add_device(HCI0, Address("11:22:33:44:55:66"), Class=0x002504, RSSI=-50)
    async with client.pairing_window(ADAPTER):
        await asyncio.sleep(19)
    assert lengths(fake_bluez, "bredr")[-1] > 10.24 + 2


@pytest.mark.parametrize(
    "properties", [{"Connected": True}, {"Blocked": True}, {"Bonded": False}, {"UUIDs": []}]
)
async def test_without_a_sleeping_le_input_device_there_are_no_turns(
    client, fake_bluez, properties
):
    fake_bluez.add_device(HCI0, PAD, **REMOTE | properties)
    await search(client)
    assert {transport for transport, _ in filters(fake_bluez)} == {"auto"}


async def test_the_transport_that_the_caller_has_chosen_stays(client, fake_bluez):
    fake_bluez.add_device(HCI0, PAD, **REMOTE)
    await search(client, transport="le")
    assert {transport for transport, _ in filters(fake_bluez)} == {"le"}


async def test_the_turns_last_from_the_sleep_of_a_device_to_its_return(client, fake_bluez):
    path = fake_bluez.add_device(HCI0, PAD, Connected=True, **REMOTE)
    async with client.pairing_window(ADAPTER):
        await asyncio.sleep(1)
        fake_bluez.disconnect_device(path)
        await asyncio.sleep(2)
        fake_bluez.connect_device(path)
        await asyncio.sleep(0.1)
        assert [name for name, _ in filters(fake_bluez)] == ["auto", "le", "bredr", "auto"]
