"""A device can always be unpaired and paired again, whatever has happened to its radio."""

import asyncio

import pytest
from bluetooth_operator.kinds.resources import ADAPTERS, PERIPHERALS
from bluezclient import Address

from .simulation.fleet import until

pytestmark = [pytest.mark.looptime(noop_cycles=0), pytest.mark.asyncio]

NEW_RADIO = Address("04:00:00:00:00:09")


def message(s):
    return s.fleet.condition("Peripheral", s.name, "Ready")["message"]


async def restore_the_key_of_a_replaced_radio(s, *, with_adapter):
    backup = {resource.kind: (resource, body) for resource, body in s.fleet.backup()}
    (old_adapter,) = (it for it in s.fleet.backup() if it[1]["metadata"]["name"] == s.radio.dashes)
    s.fleet.move(s.radio, None)
    s.fleet.move(NEW_RADIO, s.home)
    await asyncio.sleep(5)
    await s.fleet.pair(NEW_RADIO, s.pad)
    s.server.delete(ADAPTERS, s.radio.dashes)
    await asyncio.sleep(5)
    if with_adapter:
        s.server.create(*old_adapter)
    s.fleet.replace_secret(backup["Secret"][1])
    await asyncio.sleep(30)


@pytest.mark.parametrize("with_adapter", [True, False])
async def test_a_key_for_a_radio_that_no_node_has_is_shown_and_can_be_unpaired(story, with_adapter):
    s = await story()
    await restore_the_key_of_a_replaced_radio(s, with_adapter=with_adapter)
    assert s.reason() == "AdapterRemoved"
    assert f"radio {s.radio.dashes}, which no node has" in message(s)
    assert not s.fleet.status("Peripheral", s.name)["connected"]
    s.server.delete(PERIPHERALS, s.name)
    await asyncio.sleep(30)
    s.check_pad_is_unpaired()


async def test_such_a_device_can_be_paired_again(story):
    s = await story()
    await restore_the_key_of_a_replaced_radio(s, with_adapter=True)
    await s.fleet.pair(NEW_RADIO, s.pad)
    s.check_pad_works()
    assert s.reason() == "Ready"


@pytest.mark.parametrize("unused", [True, False])
async def test_a_device_of_a_blocked_radio_is_unpaired_and_stays_unusable(story, unused):
    s = await story()
    s.server.update(ADAPTERS, s.radio.dashes, spec={"unused": unused})
    s.home.bluetoothd.block(s.radio)
    await asyncio.sleep(10)
    s.server.delete(PERIPHERALS, s.name)
    assert await until(lambda: not s.fleet.has_peripheral(s.pad), 30)
    # bluetoothd switches the radio on by itself, so the operator gets no chance to act first.
    await s.home.kill()
    s.home.bluetoothd.unblock(s.radio)
    assert not s.fleet.is_usable(s.pad)
    s.home.start()
    await asyncio.sleep(30)
    s.check_pad_is_unpaired()


async def test_it_can_then_be_paired_with_a_dongle(story):
    s = await story()
    s.home.bluetoothd.block(s.radio)
    s.server.delete(PERIPHERALS, s.name)
    s.fleet.move(NEW_RADIO, s.home)
    await asyncio.sleep(30)
    await s.fleet.pair(NEW_RADIO, s.pad)
    s.home.bluetoothd.unblock(s.radio)
    await asyncio.sleep(30)
    s.check_pad_works()


async def test_an_unpairing_and_a_pairing_that_wait_say_what_they_wait_for(story):
    s = await story()
    await s.home.kubelet.prepare(s.claim())
    s.server.delete(PERIPHERALS, s.name)
    request = s.fleet.request(s.radio, s.pad)
    await asyncio.sleep(10)
    assert "games/player" in message(s)
    assert "until its unpairing has ended" in s.fleet.status("PairingRequest", request)["message"]
    await asyncio.sleep(60)
    assert s.fleet.condition("PairingRequest", request, "Open")["reason"] == "Unpairing"


async def test_an_unpairing_that_waits_for_bluetoothd_says_so(story):
    s = await story()
    s.home.bluetoothd.is_broken = True
    await s.home.stop_bluetoothd()
    s.server.delete(PERIPHERALS, s.name)
    await asyncio.sleep(10)
    assert "cannot reach bluetoothd on node node-2" in message(s)


async def test_a_request_for_an_unused_radio_expires_and_never_pairs(story):
    s = await story()
    s.server.update(ADAPTERS, s.radio.dashes, spec={"unused": True})
    await asyncio.sleep(2)
    key, request = s.pad.key, s.fleet.request(s.radio, s.pad, seconds=60)
    await asyncio.sleep(55)
    assert s.phase(request) == "Pending"
    await asyncio.sleep(10)
    assert s.phase(request) == "Expired"
    s.fleet.hold_buttons(s.pad, s.home)
    s.server.update(ADAPTERS, s.radio.dashes, spec={})
    await asyncio.sleep(30)
    assert s.pad.key == key
