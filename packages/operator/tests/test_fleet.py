"""Three nodes, and radios, controllers and faults that come and go. node-1 is the leader."""

from __future__ import annotations

import asyncio
import errno

import inotify_simple
import pytest
from bluetooth_operator.kinds.resources import ADAPTERS, PERIPHERALS
from bluezclient import Address
from bluezclient.testing import Peer
from draplugin.kube import SECRETS

from .conftest import first_is_quick
from .simulation import bluetoothd
from .simulation.bluetoothd import ADAPTER, DEVICE
from .simulation.fleet import Pad, secret_of, until
from .simulation.story import Story

pytestmark = [pytest.mark.looptime(noop_cycles=0), pytest.mark.asyncio]


@pytest.mark.parametrize("late", ["Secret", "Peripheral", None])
async def test_a_pad_that_is_unpaired_while_its_node_is_offline_stays_unpaired(story, late) -> None:
    """`late`: this watch stays silent, and the others resume where they were."""
    s = await story()
    s.home.network.is_online = False
    for watch in s.home.network.watches:
        watch.stall(400 if watch.kind == late else 120)
    s.server.delete(PERIPHERALS, s.name)
    await asyncio.sleep(120)
    assert not s.fleet.has_peripheral(s.pad)
    s.home.network.is_online = True
    await asyncio.sleep(30)
    s.check_pad_is_unpaired()


async def test_a_request_that_is_open_on_the_old_radio_does_not_bring_the_old_key_back(story):
    s = await story()
    forgotten = s.fleet.request(s.radio, s.pad)
    await asyncio.sleep(5)
    await s.fleet.pair(s.other_radio, s.pad)
    await asyncio.sleep(90)
    s.check_pad_works()
    assert s.phase(forgotten) == "Expired"


async def test_a_node_that_has_missed_a_pairing_loads_the_new_key_with_the_radio(story) -> None:
    s = await story()
    s.home.network.go_offline()
    s.fleet.move(s.radio, s.other)
    await asyncio.sleep(100)
    await s.fleet.pair(s.radio, s.pad)
    s.fleet.move(s.radio, s.home)
    s.home.network.is_online = True
    await asyncio.sleep(40)
    s.check_pad_works()


@pytest.mark.parametrize("first", ["home", "other"])
async def test_of_two_pairings_the_later_one_wins_whichever_is_saved_first(story, first) -> None:
    s = await story()
    await s.pair_without_saving()
    await s.home.kill()
    key = s.pad.key
    s.fleet.request(s.other_radio, s.pad)
    s.fleet.hold_buttons(s.pad, s.other)
    assert await until(lambda: s.pad.key != key, 30)
    await s.other.kill()
    for node in (s.home, s.other) if first == "home" else (s.other, s.home):
        node.start()
        await asyncio.sleep(15)
    s.check_pad_works()


async def test_a_pairing_that_was_not_saved_does_not_undo_a_later_unpairing(story) -> None:
    s = await story()
    await s.pair_without_saving()
    s.home.network.go_offline()
    s.server.delete(PERIPHERALS, s.name)
    await asyncio.sleep(120)
    s.home.network.is_online = True
    await asyncio.sleep(30)
    s.check_pad_is_unpaired()


async def test_a_request_whose_keys_are_lost_with_the_pod_pairs_again(story) -> None:
    s = await story()
    request = await s.pair_without_saving()
    await s.home.delete_pod()
    s.home.start()
    await asyncio.sleep(15)
    assert s.phase(request) == "Open"
    s.fleet.hold_buttons(s.pad, s.home)
    await asyncio.sleep(15)
    assert s.phase(request) == "Paired"
    s.check_pad_works()


async def test_a_pairing_counts_although_it_gives_the_same_key_again(story, monkeypatch) -> None:
    """BlueZ's emulated radios have one link key."""
    s = await story()
    monkeypatch.setattr(bluetoothd, "_KEYS", iter([s.pad.key]))
    await s.fleet.pair(s.radio, s.pad)
    s.check_pad_works()


async def test_a_pairing_that_fails_gives_the_old_bond_back(story) -> None:
    s = await story()
    s.home.bluetoothd.peers[0].outcomes += ["AuthenticationFailed"] * 99
    request = s.fleet.request(s.radio, s.pad)
    s.fleet.hold_buttons(s.pad, s.home)
    await asyncio.sleep(90)
    assert s.phase(request) == "Failed"
    s.check_pad_works()


async def test_after_the_clock_is_set_back_a_request_is_not_paired_without_a_pairing(story) -> None:
    s = await story()
    s.home.clock_error = -3600
    request = s.fleet.request(s.radio, s.pad)
    await asyncio.sleep(120)
    assert s.phase(request) == "Expired"


async def test_with_a_full_volume_no_pairing_begins_and_the_request_says_why(story) -> None:
    s = await story()
    s.home.bluetoothd.is_disk_full = True
    request = s.fleet.request(s.radio, s.pad)
    s.fleet.hold_buttons(s.pad, s.home)
    await asyncio.sleep(90)
    assert s.phase(request) == "Failed"
    assert "No space left on device" in s.fleet.status("PairingRequest", request)["message"]
    s.check_pad_works()


async def test_bonds_are_saved_although_the_instances_of_inotify_are_used_up(story, monkeypatch):
    def refuse(**_: object) -> None:
        raise OSError(errno.EMFILE, "Too many open files")

    monkeypatch.setattr(inotify_simple, "INotify", refuse)
    (await story()).check_pad_works()


async def test_a_secret_that_goes_back_to_a_backup_gets_the_newer_key_again(story) -> None:
    s = await story()
    backup = s.server.stored["Secret", secret_of(s.pad)]
    await s.fleet.pair(s.radio, s.pad)
    s.server.update(SECRETS, secret_of(s.pad), **backup)
    await asyncio.sleep(5)
    s.check_pad_works()


@pytest.mark.parametrize("namespace", ["games", "media"])
async def test_the_secret_of_a_device_with_a_private_address_is_read_once_that_has_resolved(
    story, namespace: str
) -> None:
    """It is on another radio, so not among the objects of the node. Only its owner may move it."""
    s = await story()
    private, key = Pad(Address("5A:11:22:33:44:55")), s.pad.key
    s.other.bluetoothd.peers.append(Peer(private.address, identity=s.pad.address))
    s.fleet.namespace = namespace
    request = s.fleet.request(s.other_radio, private)
    await asyncio.sleep(120)
    assert s.pad.key != key
    moved = ("Paired", s.pad.key, s.other_radio.dashes)
    expected = moved if namespace == "games" else ("Expired", key, s.radio.dashes)
    adapter = s.fleet.status("Peripheral", s.name)["adapter"]
    assert (s.phase(request), s.fleet.stored_key(s.pad), adapter) == expected


async def test_a_deleted_secret_is_written_again(story) -> None:
    s = await story()
    s.server.delete(SECRETS, secret_of(s.pad))
    await asyncio.sleep(5)
    s.check_pad_works()


def hold_secret(s: Story) -> None:
    """Give the Secret the finalizer of another program."""
    metadata = s.server.stored["Secret", secret_of(s.pad)]["metadata"]
    held = {**metadata, "finalizers": ["example.com/backup"]}
    s.server.update(SECRETS, secret_of(s.pad), metadata=held)


async def test_a_pad_stays_unpaired_while_another_program_holds_its_secret(story) -> None:
    s = await story()
    hold_secret(s)
    s.server.delete(PERIPHERALS, s.name)
    await asyncio.sleep(30)
    s.fleet.move(s.radio, s.other)
    await asyncio.sleep(30)
    assert s.adapter_reasons()[-1] == "Powered"
    assert not s.fleet.has_peripheral(s.pad)
    assert not any(node.bluetoothd.key_files() for node in s.fleet.nodes)


@pytest.mark.parametrize("seconds", first_is_quick(range(120, 135, 3)))
async def test_a_node_that_returns_is_not_declared_gone_again(story, seconds: int) -> None:
    s = await story()
    await s.home.kill()
    await asyncio.sleep(seconds)
    s.home.start()
    await asyncio.sleep(60)
    assert s.adapter_reasons() == ["Powered", "OperatorGone", "Powered"]


@pytest.mark.parametrize("seconds", first_is_quick(range(60, 80, 4)))
async def test_operators_notice_within_30_s_that_the_api_server_has_power_again(story, seconds):
    s = await story()
    for node in s.fleet.nodes:
        node.network.go_offline()
    await asyncio.sleep(seconds)
    for node in s.fleet.nodes:
        node.network.is_online = True
    request = s.fleet.request(s.radio, None)
    assert await until(lambda: s.phase(request) == "Open", 30)


async def test_an_untrusted_pad_is_disconnected_blocked_and_tainted_until_it_is_trusted(story):
    s = await story()
    s.server.update(PERIPHERALS, s.name, spec={"trusted": False})
    await asyncio.sleep(5)
    device = s.home.bluetoothd.objects[s.home.bluetoothd.path_of(s.radio, s.pad.address)][DEVICE]
    assert (device["Connected"], device["Blocked"], s.reason()) == (False, True, "NotTrusted")
    assert s.fleet.taints(s.home, s.name) == {"disconnected", "no-input-node"}
    s.server.update(PERIPHERALS, s.name, spec={"trusted": True})
    await asyncio.sleep(5)
    s.fleet.wake(s.pad)
    await asyncio.sleep(5)
    assert (s.reason(), s.fleet.taints(s.home, s.name)) == ("Ready", set())


@pytest.mark.parametrize(("model", "restarts"), [("gamepad", 0), ("remote", 1)])
async def test_bluetoothd_is_restarted_only_for_an_le_device_that_is_trusted_again(
    story, model: str, restarts: int
) -> None:
    s = await story()
    if model == "remote":
        s.sleep_as_a_remote()
    before = s.home.bluetoothd.restarts
    for trusted in (False, True):
        s.server.update(PERIPHERALS, s.name, spec={"trusted": trusted})
        await asyncio.sleep(30)
    assert (s.home.bluetoothd.restarts - before, s.reason()) == (restarts, "Ready")
    s.check_pad_works()


@pytest.mark.parametrize("pod", ["stays", "is replaced", "is gone"])
async def test_the_pads_of_a_deleted_adapter_stay_listed_and_can_be_unpaired(story, pod) -> None:
    s = await story()
    s.fleet.move(s.radio, None)
    s.server.delete(ADAPTERS, s.radio.dashes)
    await asyncio.sleep(5)
    if pod != "stays":
        await s.home.delete_pod()
    if pod == "is replaced":
        s.home.start()
    await asyncio.sleep(100)
    assert ("Adapter", s.radio.dashes) not in s.server.stored
    assert s.fleet.taints(s.home, s.name) == {"disconnected"}
    s.server.delete(PERIPHERALS, s.name)
    await asyncio.sleep(5)
    s.check_pad_is_unpaired()


async def test_an_unprepared_claim_is_evicted_after_its_radio_has_moved(story) -> None:
    s = await story()
    claim = s.claim()
    await s.home.delete_pod()
    s.fleet.move(s.radio, s.other)
    await asyncio.sleep(100)
    s.home.start()
    await asyncio.sleep(5)
    preparing = asyncio.create_task(s.home.kubelet.prepare(claim, 15))
    await asyncio.sleep(5)
    assert "node-moved" in s.fleet.taints(s.home, s.name)
    preparing.cancel()
    await s.home.kubelet.unprepare(claim)
    await asyncio.sleep(5)
    assert s.fleet.taints(s.home, s.name) is None


async def test_node_moved_stays_while_the_relay_does_not_answer(story, monkeypatch) -> None:
    s = await story()
    await s.home.kubelet.prepare(s.claim())
    await asyncio.sleep(1)
    s.home.relay.restart()
    await asyncio.sleep(5)
    assert "node-moved" in s.fleet.taints(s.home, s.name)
    monkeypatch.setattr(type(s.home.relay), "observed", None)
    await asyncio.sleep(70)
    assert s.fleet.taints(s.home, s.name) == {"node-moved", "no-input-node"}


async def test_a_remote_is_still_asleep_after_a_long_reboot_of_its_node(story) -> None:
    s = await story()
    s.sleep_as_a_remote()
    await asyncio.sleep(5)
    assert s.reason("Connected") == "Asleep"
    await s.home.delete_pod()
    await asyncio.sleep(120)
    assert s.reason() == "OperatorGone"
    s.home.start()
    await asyncio.sleep(15)
    assert (s.reason(), s.reason("Connected")) == ("Ready", "Asleep")
    assert s.home.relay.desired.peripherals[0].awake is False


async def test_a_moved_radio_is_switched_on_only_with_its_bonds_and_within_seconds(story) -> None:
    s = await story()
    daemon, keys_at_power = s.other.bluetoothd, []
    daemon.before_call = lambda _: keys_at_power.extend(
        [len(daemon.keys)] * is_powered(s.other, s.radio)
    )
    s.fleet.move(s.radio, s.other)
    assert await until(lambda: s.fleet.is_usable(s.pad), 3)
    await asyncio.sleep(60)
    assert set(keys_at_power) <= {1}
    assert daemon.restarts == 1
    assert is_powered(s.other, s.other_radio)
    assert s.fleet.status("Peripheral", s.name)["node"] == s.other.name
    s.check_pad_works()


async def test_bluetoothd_is_not_restarted_without_bonds_to_load(story) -> None:
    """Neither for a radio without bonds, nor for one that appears late in a new pod."""
    s = await story()
    s.fleet.move(s.other_radio, s.home)
    await asyncio.sleep(5)
    await s.home.delete_pod()
    s.fleet.move(s.radio, None)
    s.home.start()
    await asyncio.sleep(20)
    s.fleet.move(s.radio, s.home)
    await asyncio.sleep(5)
    s.check_pad_works()
    assert s.home.bluetoothd.restarts == 0


async def test_a_node_without_the_api_server_still_switches_its_own_radio_on(story) -> None:
    s = await story()
    s.home.network.go_offline()
    await asyncio.sleep(60)
    s.fleet.move(s.radio, s.home)
    assert await until(lambda: s.fleet.is_usable(s.pad), 3)


def is_powered(node, radio) -> bool:
    adapter = node.bluetoothd.objects.get(node.bluetoothd.path_of(radio), {})
    return adapter.get(ADAPTER, {}).get("Powered", False)


async def test_of_two_radios_with_one_address_the_first_is_served_until_it_is_unplugged(story):
    s = await story()
    s.other.bluetoothd.plug_in(s.radio)
    await asyncio.sleep(20)
    assert [is_powered(node, s.radio) for node in (s.home, s.other)] == [True, False]
    assert s.other.name in s.fleet.condition("Adapter", s.radio.dashes, "AddressInUse")["message"]
    s.fleet.move(s.radio, None)
    await asyncio.sleep(20)
    assert s.fleet.status("Adapter", s.radio.dashes)["node"] == s.other.name
    assert not s.fleet.condition("Adapter", s.radio.dashes, "AddressInUse")
    s.check_pad_works()


async def test_one_of_two_radios_that_appear_together_with_one_address_is_served(story) -> None:
    s = await story()
    radio = Address("04:00:00:00:00:09")
    for node in (s.home, s.other):
        node.bluetoothd.plug_in(radio)
    await asyncio.sleep(300)
    versions = [v for k, v in s.server.history if k == ("Adapter", radio.dashes)]
    (served,) = {found["status"]["node"] for found in versions if "status" in found}
    assert len(versions) <= 4
    assert [n.name for n in (s.home, s.other) if is_powered(n, radio)] == [served]


@pytest.mark.parametrize("absent", first_is_quick([10, 22, 45]))
async def test_an_open_request_searches_again_as_soon_as_its_radio_is_back(
    story, longest_waits, absent
):
    s = await story()
    s.fleet.request(s.radio, None, seconds=180)
    await asyncio.sleep(5)
    s.fleet.move(s.radio, None)
    await asyncio.sleep(absent)
    s.fleet.move(s.radio, s.home)
    await asyncio.sleep(2)
    bluetoothd = s.home.bluetoothd
    assert bluetoothd.objects[bluetoothd.path_of(s.radio)]["org.bluez.Adapter1"]["Discovering"]
