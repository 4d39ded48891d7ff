"""The order of a slice decides which controller a claim gets."""

import asyncio
from dataclasses import replace

import pytest
from bluetooth_operator import names
from bluetooth_operator.kinds.conditions import rfc3339
from bluetooth_operator.kinds.resources import PAIRINGREQUESTS, PERIPHERALS
from bluetooth_operator.plan.claims.slice_order import preferred
from bluezclient import Address

from .conftest import NOW, PAD_NODE, REMOTE_NODE

pytestmark = [pytest.mark.looptime(noop_cycles=0), pytest.mark.asyncio]


# The devices in the order of their first pairing, each with the hours since its last connection
# -> the order in which claims get them. All are off.
WEEK = 7 * 24
HOUSEHOLDS = {
    "the family has played since a visit": ({"red": 1, "blue": 2, "ben": 24}, "red blue ben"),
    "the visitor switched off last": ({"red": 3, "blue": 2, "ben": 1}, "red blue ben"),
    "only one child has played since": ({"red": 1, "blue": 25, "ben": 24}, "red blue ben"),
    "the same weeks later": ({"red": 1, "blue": 3 * WEEK + 1, "ben": 3 * WEEK}, "red blue ben"),
    "only the remote was used since": (
        {"red": 3 * WEEK + 2, "remote": 1, "blue": 3 * WEEK + 1, "ben": 3 * WEEK},
        "remote red blue ben",
    ),
    "an old gamepad lies in a drawer": ({"old": WEEK + 2, "red": 1, "blue": 1}, "red blue old"),
    "it was replaced this week": ({"old": WEEK, "red": 1}, "old red"),
    "a new remote replaces the old one": ({"old-remote": 2, "remote": 1}, "remote old-remote"),
}


@pytest.mark.parametrize(("hours", "expected"), HOUSEHOLDS.values(), ids=HOUSEHOLDS)
async def test_the_gamepads_of_the_family_come_before_an_absent_visitors(build, hours, expected):
    devices = {Address(f"A0:00:00:00:00:0{9 - index}"): name for index, name in enumerate(hours)}
    bonds, peripherals = [], []
    for index, (address, name) in enumerate(devices.items()):
        bond = build.stored(REMOTE_NODE if "remote" in name else PAD_NODE)
        bonds.append(replace(bond, device=address, first_paired_at=f"202{index}-01-01T00:00:00Z"))
        item = build.peripheral_object()
        item["metadata"] |= {"name": address.dashes}
        peripherals.append(
            item | {"status": {"lastConnectedAt": rfc3339(NOW - 3600 * hours[name])}}
        )
    world = build.world(cluster=build.cluster(bonds=bonds, peripherals=peripherals))
    assert [devices[found.address] for found in preferred(world)] == expected.split()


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


async def test_connected_pads_come_first_without_further_writes(home):
    s = await home()
    steps = [("sleep", 0, [1, 2, 0]), ("sleep", 1, [2, 0, 1]), ("sleep", 2, [0, 1, 2])]
    for verb, number, expected in (*steps, ("wake", 1, [1, 0, 2]), ("sleep", 1, [0, 1, 2])):
        act, pad = getattr(s.fleet, verb), s.fleet.pads[number]
        written = await writes_for(s, lambda act=act, pad=pad: act(pad))
        assert (order(s), sorted(written)) == (expected, ["Peripheral", "ResourceSlice"])


async def test_the_order_outlasts_a_reboot_and_the_remote_that_was_on_then_is_first(home):
    s = await home()
    for pad in s.fleet.pads:  # among gamepads of one week, the first pairing would decide
        s.server.update(PERIPHERALS, pad.address.dashes, spec={"inputKind": "remote"})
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
