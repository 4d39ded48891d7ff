"""The lights of a DualSense follow the desired state, through the kernel's driver."""

import asyncio
from dataclasses import replace

import pytest
from uinputrelay import Client, DesiredPeripheral, DesiredState, Lights
from uinputrelay._inputs.ownership import select_by_address

from harness.waiting import wait_until

from .devices import ADDRESS
from .game import Pad
from .relayprocess import has_applied, until

SELECT = select_by_address
pytestmark = pytest.mark.lab

PLAIN = DesiredPeripheral(ADDRESS)
OF_THE_DRIVER = ((3,), "#000080")


def _shows(pad, expected):
    return lambda *_: (pad.shown.leds, pad.shown.color) == expected


@pytest.mark.ci
def test_lights_are_set_at_each_connection_and_restored_at_the_end(bench, emulate):
    bench.apply(replace(PLAIN, lights=Lights(2, "#ff0040")))
    first = Pad()
    emulate(first.hid)
    bench.until(_shows(first, ((2, 4), "#ff0040")), "the lights")
    first.hid.unplug()
    bench.wait_disconnected()
    pad = Pad()
    emulate(pad.hid)
    bench.until(_shows(pad, ((2, 4), "#ff0040")), "the lights after a sleep")
    bench.apply(replace(PLAIN, lights=Lights(color="#000000")))
    bench.until(_shows(pad, ((3,), "#000000")), "the lights of the next claim")
    bench.apply(PLAIN)
    bench.until(_shows(pad, OF_THE_DRIVER), "the lights of the driver")


async def test_a_later_relay_restores_the_lights(relay, emulate):
    async def apply(peripheral, expected):
        async with Client(str(relay.path)) as client:
            client.apply(state := DesiredState((peripheral,)))
            await until(client, has_applied(state))
        await asyncio.to_thread(wait_until, _shows(pad, expected), "the lights")

    # The relay has to run before a DualSense connects, to learn its address.
    async with Client(str(relay.path)) as client:
        await until(client, lambda _: True)
    pad = Pad()
    emulate(pad.hid)
    await apply(replace(PLAIN, lights=Lights(4, "#00ff00")), ((1, 2, 4, 5), "#00ff00"))
    relay.kill()
    await apply(PLAIN, OF_THE_DRIVER)
