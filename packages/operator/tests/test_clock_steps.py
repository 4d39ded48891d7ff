"""A step of the system time is not mistaken for a fault that has lasted long."""

import asyncio

import pytest
from bluetooth_operator.observe.missing_nodes import MissingNodes
from bluezclient.kernel import KernelLinks, Links

DAY = 86400


@pytest.mark.looptime(noop_cycles=0)
@pytest.mark.parametrize("step", [60, 3 * DAY])
async def test_a_step_during_an_le_connection_resets_no_radio(story, monkeypatch, step):
    links = Links()
    monkeypatch.setattr(KernelLinks, "read", lambda _, radios: dict.fromkeys(radios, links))
    s = await story()
    s.sleep_as_a_remote()
    await asyncio.sleep(10)
    links = Links(connecting=frozenset({s.pad.address}))
    s.home.relay._changed()  # for the kernel's event
    await asyncio.sleep(0.5)
    s.home.clock_error += step
    await asyncio.sleep(2)
    links = Links()
    await asyncio.sleep(10)
    assert s.adapter_reasons()[-1] == "Powered"
    assert [call for call in s.home.bluetoothd.calls if "Powered" in str(call)][1:] == []


@pytest.mark.parametrize("step", [-DAY, DAY])
def test_a_step_does_not_change_how_long_a_device_has_lacked_its_input_node(build, step):
    bluez, missing = build.world(device=build.pad(connected=True)).bluez, MissingNodes()
    relay = build.observed(build.mirror(connected=False))
    missing.observe(bluez, relay, build.now, steady=100)
    later = build.now + 2 + step
    (record,) = missing.observe(bluez, relay, later, steady=102).values()
    assert later - record.since == 2
