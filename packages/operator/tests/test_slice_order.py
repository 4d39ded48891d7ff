"""The order of a slice decides which controller a claim gets."""

import asyncio

import pytest
from bluetooth_operator import names
from bluetooth_operator.kinds.resources import PAIRINGREQUESTS, PERIPHERALS

pytestmark = [pytest.mark.looptime(noop_cycles=0), pytest.mark.asyncio]


@pytest.fixture
def home(story):
    """Three pads on one radio, which are all on."""

    async def begin():
        s = await story()
        for pad in s.fleet.pads[1:]:
            await s.fleet.pair(s.radio, pad)
        for pad in s.fleet.pads:
            s.fleet.wake(pad)
        await asyncio.sleep(60)
        s.slice = "ResourceSlice", f"{s.home.name}-{names.DRIVER}"
        return s

    return begin


def order(s):
    numbers = {pad.address.dashes: number for number, pad in enumerate(s.fleet.pads)}
    listed = (device["name"] for device in s.server.stored[s.slice]["spec"]["devices"])
    return [numbers[name] for name in listed if name in numbers]


async def writes_for(s, change):
    before = len(s.server.log)
    change()
    await asyncio.sleep(120)
    return [key[0] for key, *_ in s.server.log[before:] if key[0] != "Lease"]


async def test_connected_pads_come_first_and_then_the_last_used_without_further_writes(home):
    s = await home()
    steps = [("sleep", 0, [1, 2, 0]), ("sleep", 1, [2, 1, 0]), ("sleep", 2, [2, 1, 0])]
    for verb, number, expected in (*steps, ("wake", 0, [0, 2, 1]), ("sleep", 0, [0, 2, 1])):
        act, pad = getattr(s.fleet, verb), s.fleet.pads[number]
        written = await writes_for(s, lambda act=act, pad=pad: act(pad))
        assert (order(s), sorted(written)) == (expected, ["Peripheral", "ResourceSlice"])


async def test_the_order_outlasts_a_reboot_and_the_pad_that_was_on_then_is_first(home):
    s = await home()
    for number in (0, 2):
        await writes_for(s, lambda number=number: s.fleet.sleep(s.fleet.pads[number]))
    await s.home.kill()
    await s.home.stop_bluetoothd()
    s.server.remove(*s.slice, {})  # as the kubelet does
    await asyncio.sleep(300)
    s.home.start()
    await asyncio.sleep(120)
    assert order(s) == [1, 2, 0]


async def test_a_device_that_the_node_uses_comes_last_even_while_it_is_on(home):
    s = await home()
    s.server.update(PERIPHERALS, s.name, spec={"sharedWithNode": True})
    await writes_for(s, lambda: s.fleet.sleep(s.fleet.pads[1]))
    assert order(s) == [2, 1, 0]


@pytest.mark.looptime(noop_cycles=0)
@pytest.mark.parametrize("delay", [0.1, 0.5, 1.0])
async def test_a_friends_pad_stays_second_if_its_request_is_deleted_early(story, delay):
    """The request is deleted `delay` seconds after the pad has got its key."""
    home = await story()
    owner, friend = home.fleet.pads[:2]
    await asyncio.sleep(60)
    request = home.fleet.request(home.radio, friend)
    home.fleet.hold_buttons(friend, home.home)
    while not friend.key:  # noqa: ASYNC110 - the simulated pad signals nothing
        await asyncio.sleep(0.001)
    await asyncio.sleep(delay)
    home.server.delete(PAIRINGREQUESTS, request)
    await asyncio.sleep(30)
    for pad in (owner, friend):
        home.fleet.wake(pad)
    await asyncio.sleep(60)
    listed = home.server.stored["ResourceSlice", f"{home.home.name}-bluetooth.liken.sh"]
    order = [device["name"] for device in listed["spec"]["devices"]]
    assert order[:2] == [owner.address.dashes, friend.address.dashes]
