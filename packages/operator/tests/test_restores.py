"""Late watches, restored datastores and restored backups, with the whole operator on three nodes."""

import asyncio
import copy

import pytest
from bluetooth_operator.kinds.resources import PERIPHERALS
from draplugin.kube import SECRETS

from .conftest import first_is_quick
from .simulation.fleet import until
from .simulation.server import Server

pytestmark = [pytest.mark.looptime(noop_cycles=0), pytest.mark.asyncio]


def message(s, type_, radio=None):
    return s.fleet.condition("Adapter", (radio or s.radio).dashes, type_).get("message", "")


@pytest.mark.parametrize("lag", first_is_quick([0.15, 0.12, 1, 5]))
async def test_a_late_watch_neither_removes_nor_blocks_a_new_bond(story, lag):
    s = await story()
    s.other.network.lag = lambda query: lag * ("labelSelector" in query)
    await s.fleet.pair(s.other_radio, s.pad)
    await asyncio.sleep(30)
    s.check_pad_works()
    calls = s.other.bluetoothd.calls
    assert [it for it in calls if it.member == "RemoveDevice" or "Blocked" in it.arguments] == []
    assert (s.other.bluetoothd.restarts, s.fleet.held()) == (0, {})


@pytest.mark.parametrize("bump", first_is_quick([0, 10_000]))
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


@pytest.mark.parametrize("lag", first_is_quick([6, 4, 5, 7, 8]))
async def test_a_late_watch_does_not_lift_the_block_of_a_pad_that_has_just_moved(story, lag):
    s = await story()
    s.other.network.lag = lambda query: lag * ("labelSelector" in query)
    await s.fleet.pair(s.other_radio, s.pad)
    s.server.update(PERIPHERALS, s.name, spec={"trusted": False})
    assert await until(lambda: not s.fleet.is_usable(s.pad), 30)
    assert not await until(lambda: s.fleet.is_usable(s.pad), 60)


async def test_a_snapshot_with_a_waiting_unpairing_holds_the_key_of_a_later_pairing(story):
    s = await story()
    claim = s.claim()
    await s.home.kubelet.prepare(claim)
    s.server.delete(PERIPHERALS, s.name)
    await asyncio.sleep(20)
    snapshot = s.server.snapshot()
    await s.home.kubelet.unprepare(claim, 15)
    assert await until(lambda: not s.fleet.has_peripheral(s.pad), 60)
    await s.fleet.pair(s.radio, s.pad)
    await s.fleet.restore_datastore(snapshot)
    await asyncio.sleep(120)
    assert list(s.fleet.held().values()) == [s.pad.key]
    assert (s.fleet.has_peripheral(s.pad), s.fleet.is_usable(s.pad)) == (False, False)
    assert s.name in message(s, "HeldKeys")
    s.fleet.adopt(*s.fleet.held())
    await asyncio.sleep(30)
    s.check_pad_works()


@pytest.mark.parametrize("is_operator_restarted", [False, True])
async def test_an_adopted_pad_stays_blocked_and_keeps_its_namespace(story, is_operator_restarted):
    s = await story()
    snapshot, pad = s.server.snapshot(), s.fleet.pads[1]
    await s.fleet.pair(s.radio, pad)
    s.server.update(PERIPHERALS, pad.address.dashes, spec={"trusted": False})
    await asyncio.sleep(10)
    if is_operator_restarted:
        await s.home.kill()
    await s.fleet.restore_datastore(snapshot)
    s.home.start()
    assert await until(s.fleet.held, 60)
    labels = s.server.stored["Secret", *s.fleet.held()]["metadata"]["labels"]
    assert labels["bluetooth.liken.sh/namespace"] == "games"
    s.fleet.adopt(*s.fleet.held())
    assert not await until(lambda: s.fleet.is_usable(pad), 60)
    s.server.update(PERIPHERALS, pad.address.dashes, spec={"trusted": True})
    assert await until(lambda: s.fleet.is_usable(pad), 60)


async def test_new_resource_versions_for_all_objects_lose_nothing(story):
    """k3s copies each object from SQLite into a new etcd when it gets --cluster-init."""
    s = await story()
    s.server.log += s.server.log[:1] * 5000
    again, moved, unpaired = s.fleet.pads
    for pad in s.fleet.pads:
        await s.fleet.pair(s.radio, pad)
    stored, log = copy.deepcopy(s.server.stored), s.server.log[:2]
    for key, found in sorted(stored.items()):
        found["metadata"]["resourceVersion"] = str(len(log) + 1)
        log.append((key, None, found))
    await s.fleet.restore_datastore((stored, log))
    await asyncio.sleep(90)
    await s.fleet.pair(s.radio, again)
    await s.fleet.pair(s.other_radio, moved)
    s.server.delete(PERIPHERALS, unpaired.address.dashes)
    await asyncio.sleep(90)
    assert [s.fleet.is_usable(pad) for pad in s.fleet.pads] == [True, True, False]
    assert [s.fleet.stored_key(pad) for pad in s.fleet.pads] == [again.key, moved.key, None]
    assert (s.fleet.held(), s.home.bluetoothd.restarts) == ({}, 0)


@pytest.mark.parametrize("is_offline", [False, True])
async def test_the_right_snapshot_after_a_wrong_one_leaves_nothing_held(story, is_offline):
    s = await story()
    wrong = s.server.snapshot()
    for pad in s.fleet.pads[:2]:
        await s.fleet.pair(s.radio, pad)
    right = s.server.snapshot()
    if is_offline:
        s.home.network.go_offline()
    for snapshot in (wrong, right):
        await s.fleet.restore_datastore(snapshot)
        await asyncio.sleep(90)
    s.home.network.is_online = True
    await asyncio.sleep(90)
    assert (*map(s.fleet.is_usable, s.fleet.pads[:2]), s.fleet.held()) == (True, True, {})


@pytest.mark.parametrize("lag", first_is_quick([0, 0.15, 3]))
async def test_restores_out_of_order_keep_a_pad_that_has_changed_between_two_radios(story, lag):
    s = await story()
    s.fleet.move(s.other_radio, s.home)
    await asyncio.sleep(90)
    s.home.network.lag = lambda query: lag * ("labelSelector" in query)
    snapshots = []
    for radio in (s.other_radio, s.radio):
        snapshots.append(s.server.snapshot())
        await s.fleet.pair(radio, s.pad)
        await asyncio.sleep(30)
    for number in (1, 0, 1):
        await s.fleet.restore_datastore(snapshots[number])
        await asyncio.sleep(120)
        assert s.pad.key in (s.fleet.stored_key(s.pad), *s.fleet.held().values())
    for name, key in s.fleet.held().items():
        if key == s.pad.key:
            s.fleet.adopt(name)
    assert await until(lambda: s.fleet.is_usable(s.pad), 90)


async def test_a_restore_ends_no_game_and_a_friend_can_pair_while_the_restart_waits(story):
    s = await story()
    _, unpaired, friend = s.fleet.pads
    await s.fleet.pair(s.radio, unpaired)
    await s.home.kubelet.prepare(s.claim())
    s.fleet.wake(s.pad)
    await asyncio.sleep(20)
    snapshot = s.server.snapshot()
    s.server.delete(PERIPHERALS, unpaired.address.dashes)
    await asyncio.sleep(30)
    await s.fleet.restore_datastore(snapshot)
    await asyncio.sleep(120)
    assert message(s, "RestartPending")
    await s.fleet.pair(s.radio, friend)
    assert (s.home.bluetoothd.restarts, s.fleet.is_usable(friend)) == (0, True)


async def test_a_bond_that_a_program_keeps_removing_is_loaded_three_times(story, monkeypatch):
    monkeypatch.setattr(
        "bluetooth_operator.plan.storage.bonds_removed_by_others.WAITS", (10, 20, 30)
    )
    s = await story()
    s.fleet.sleep(s.pad)
    returns = []
    for seconds in (15, 25, 35, 120):
        s.home.bluetoothd.remove(s.home.bluetoothd.path_of(s.radio, s.pad.address))
        await asyncio.sleep(seconds)
        returns.append(s.fleet.is_usable(s.pad))
    assert (returns, s.home.bluetoothd.restarts) == ([True, True, True, False], 3)
