"""Late watches, restored datastores and restored backups, with the whole operator on three nodes."""

import asyncio

import pytest
from bluetooth_operator.kinds.resources import PERIPHERALS
from draplugin.kube import SECRETS

from .simulation.fleet import until
from .simulation.server import Server

pytestmark = [pytest.mark.looptime(noop_cycles=0), pytest.mark.asyncio]


def message(s, type_, radio=None):
    return s.fleet.condition("Adapter", (radio or s.radio).dashes, type_).get("message", "")


@pytest.mark.parametrize("lag", [0.12, 0.15, 1, 5])
async def test_a_late_watch_neither_removes_nor_blocks_a_new_bond(story, lag):
    s = await story()
    s.other.network.lag = lambda query: lag * ("labelSelector" in query)
    await s.fleet.pair(s.other_radio, s.pad)
    await asyncio.sleep(30)
    s.check_pad_works()
    calls = s.other.bluetoothd.calls
    assert [it for it in calls if it.member == "RemoveDevice" or "Blocked" in it.arguments] == []
    assert (s.other.bluetoothd.restarts, s.fleet.held()) == (0, {})


@pytest.mark.parametrize("bump", [0, 10_000])
async def test_a_restored_datastore_loses_no_key_and_says_what_it_has_revived(story, bump):
    s = await story()
    again, new, revoked = s.fleet.pads
    await s.fleet.pair(s.radio, revoked)
    snapshot = s.server.snapshot()
    await s.fleet.pair(s.radio, new)
    s.server.delete(PERIPHERALS, revoked.address.dashes)
    await s.fleet.pair(s.radio, again)
    for _ in range(2):
        await s.fleet.restore_datastore(snapshot, bump)
        await asyncio.sleep(40)
        s.check_pad_works()
        assert (list(s.fleet.held().values()), s.fleet.is_usable(new)) == ([new.key], False)
        assert f"adopt {new.address.dashes}" in message(s, "HeldKeys")
        assert f"again: {revoked.address.dashes}." in message(s, "DatastoreRestored")

    await s.home.delete_pod()
    s.home.start()
    await asyncio.sleep(20)
    assert not s.fleet.is_usable(new)
    s.fleet.adopt(*s.fleet.held())
    await asyncio.sleep(20)
    assert (s.fleet.is_usable(new), message(s, "HeldKeys")) == (True, "")
    await s.fleet.pair(s.other_radio, again)
    assert (s.fleet.stored_key(again), s.fleet.held()) == (again.key, {})


async def test_a_block_that_a_restore_has_undone_is_reported_until_it_is_repeated(story):
    s = await story()
    snapshot = s.server.snapshot()
    s.server.update(PERIPHERALS, s.name, spec={"trusted": False})
    await asyncio.sleep(20)
    await s.fleet.restore_datastore(snapshot)
    await asyncio.sleep(20)
    assert s.name in message(s, "DatastoreRestored")
    s.server.update(PERIPHERALS, s.name, spec={"trusted": False})
    await asyncio.sleep(5)
    assert message(s, "DatastoreRestored").endswith("back at an earlier state.")


async def lose_the_first_pairing(s):
    snapshot, pad = s.server.snapshot(), s.fleet.pads[1]
    await s.fleet.pair(s.radio, pad)
    await s.home.kill()
    await s.fleet.restore_datastore(snapshot)
    s.home.start()
    assert await until(s.fleet.held, 30)
    await asyncio.sleep(5)
    return pad


async def test_a_discarded_key_leaves_the_node_and_is_not_held_again(story):
    s = await story()
    await lose_the_first_pairing(s)
    s.server.delete(SECRETS, *s.fleet.held())
    await asyncio.sleep(30)
    assert (s.fleet.held(), list(s.home.bluetoothd.key_files())) == ({}, [s.pad.address.colons])


async def test_a_new_pairing_ends_the_doubt(story):
    s = await story()
    pad = await lose_the_first_pairing(s)
    await s.fleet.pair(s.radio, pad)
    assert (s.fleet.held(), s.fleet.is_usable(pad)) == ({}, True)


@pytest.mark.parametrize("is_offline", [False, True], ids=["seen by its node", "by the leader"])
async def test_a_blocked_pad_stays_blocked_if_its_secret_is_restored_first(story, is_offline):
    s = await story()
    if is_offline:
        await s.home.kill()
    s.server.update(PERIPHERALS, s.name, spec={"trusted": False})
    await asyncio.sleep(100)
    backup = s.fleet.backup()
    for node in s.fleet.nodes:
        await node.delete_pod()
    await s.fleet.restore_datastore(Server().snapshot())
    await s.fleet.begin()
    for resource, body in sorted(backup, key=lambda item: item[0] is not SECRETS):
        s.fleet.create_if_missing(resource, body)
        assert not await until(lambda: s.fleet.is_usable(s.pad), 10)
    s.fleet.move(s.radio, s.other)
    assert not await until(lambda: s.fleet.is_usable(s.pad), 10)
    s.server.update(PERIPHERALS, s.name, spec={"trusted": True})
    await asyncio.sleep(5)
    s.check_pad_works()


async def test_a_radio_leaves_a_node_whose_bluetoothd_does_not_start_but_a_twin_does_not_take_it(
    story,
):
    s = await story()
    await s.home.stop_bluetoothd()
    s.other.bluetoothd.plug_in(s.radio)
    await asyncio.sleep(200)
    assert s.fleet.status("Adapter", s.radio.dashes)["node"] == s.home.name
    s.fleet.move(s.radio, None)
    assert await until(lambda: s.fleet.is_usable(s.pad), 10)
    await asyncio.sleep(10)
    s.check_pad_works()


async def test_a_request_says_that_a_pad_is_in_use_on_another_node_before_it_is_approved(story):
    s = await story()
    await s.home.kubelet.prepare(s.claim())
    request = s.fleet.request(s.other_radio, None)
    s.other.bluetoothd.peers[0].in_range = True
    await asyncio.sleep(10)
    status = s.fleet.status("PairingRequest", request)
    assert [it["usedOn"] for it in status["seen"]] == [s.home.name]
    assert f"A pod on node {s.home.name} is using {s.pad.address}." in status["message"]


@pytest.mark.parametrize("lag", [4, 5, 6, 7, 8])
async def test_a_late_watch_does_not_lift_the_block_of_a_pad_that_has_just_moved(story, lag):
    s = await story()
    s.other.network.lag = lambda query: lag * ("labelSelector" in query)
    await s.fleet.pair(s.other_radio, s.pad)
    s.server.update(PERIPHERALS, s.name, spec={"trusted": False})
    assert await until(lambda: not s.fleet.is_usable(s.pad), 30)
    assert not await until(lambda: s.fleet.is_usable(s.pad), 60)
