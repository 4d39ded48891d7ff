"""Privacy and the identity key of a radio, with the whole operator on three nodes."""

import asyncio

import pytest
from bluetooth_operator.kinds.resources import ADAPTERS
from bluezclient import Address
from draplugin.kube import SECRETS

from .simulation.fleet import until
from .test_restores import message

pytestmark = [pytest.mark.looptime(noop_cycles=0), pytest.mark.asyncio]
DONGLE = Address("04:00:00:00:00:77")


async def set_privacy(s, mode="device", radio=None):
    s.server.update(ADAPTERS, (radio or s.radio).dashes, spec={"privacy": mode} if mode else {})
    await asyncio.sleep(30)
    return s.fleet.identity_in_use(radio or s.radio)


async def replace_pod(s):
    await s.home.delete_pod()
    s.home.start()
    await asyncio.sleep(60)


def new_keys(s):
    events = (found for (kind, _), found in s.server.stored.items() if kind == "Event")
    return [event for event in events if event["reason"] == "IdentityKeyCreated"]


@pytest.mark.parametrize("is_pod_replaced", [False, True])
async def test_a_snapshot_from_before_privacy_keeps_the_key_and_the_setting_is_reported(
    story, is_pod_replaced
):
    s = await story()
    snapshot = s.server.snapshot()
    key = await set_privacy(s)
    await s.fleet.restore_datastore(snapshot)
    await asyncio.sleep(60)
    assert 'undone spec.privacy, which was "device"' in message(s, "DatastoreRestored")
    if is_pod_replaced:
        await replace_pod(s)
    assert await set_privacy(s) == key != b""
    assert ("undone" in message(s, "DatastoreRestored"), new_keys(s)) == (False, [])


async def test_a_deleted_secret_is_saved_again_also_after_a_restart_of_the_container(story):
    s = await story()
    key = await set_privacy(s)
    await set_privacy(s, "off")
    await s.home.kill()
    s.server.delete(SECRETS, *s.fleet.stored_identities())
    s.home.start()
    assert await until(s.fleet.stored_identities, 30)
    await replace_pod(s)
    assert await set_privacy(s) == key


async def lose_the_key(s):
    await s.home.delete_pod()
    s.server.delete(SECRETS, *s.fleet.stored_identities())
    s.home.start()
    await asyncio.sleep(60)
    return s.fleet.identity_in_use(s.radio)


@pytest.mark.parametrize("is_adopted", [True, False])
async def test_a_snapshot_with_another_key_lets_the_user_choose(story, is_adopted):
    s = await story()
    first = await set_privacy(s)
    snapshot = s.server.snapshot()
    second = await lose_the_key(s)
    assert (second in (first, b""), bool(new_keys(s))) == (False, True)
    await s.fleet.restore_datastore(snapshot)
    await asyncio.sleep(60)
    (held,) = s.fleet.held()
    assert (s.fleet.stored_identities()[held], s.fleet.identity_in_use(s.radio)) == (second, first)
    assert f"adopt {s.radio.dashes}" in message(s, "HeldKeys")
    if is_adopted:
        s.fleet.adopt(held)
    else:
        s.server.delete(SECRETS, held)
    await asyncio.sleep(60)
    chosen = second if is_adopted else first
    assert [s.fleet.identity_in_use(s.radio), *s.fleet.stored_identities().values()] == [chosen] * 2


async def test_a_second_dongle_follows_the_first_also_after_its_pairing_and_alone(story):
    s = await story()
    key = await set_privacy(s)
    s.home.bluetoothd.plug_in(DONGLE)
    await asyncio.sleep(30)
    await s.fleet.pair(DONGLE, s.fleet.pads[1])
    await replace_pod(s)
    assert (s.fleet.identity_in_use(s.radio), message(s, "PrivacyConflict")) == (key, "")
    s.fleet.move(s.radio, None)
    await replace_pod(s)
    assert s.fleet.identity_in_use(DONGLE) == s.fleet.pads[1].identity != b""


async def test_a_dongle_that_follows_also_follows_a_change_until_it_has_its_own_value(story):
    s = await story()
    await set_privacy(s)
    s.home.bluetoothd.plug_in(DONGLE)
    await asyncio.sleep(30)
    await set_privacy(s, "network")
    assert s.fleet.privacy_of(s.home) == "network"
    await set_privacy(s, "off", DONGLE)
    assert (s.fleet.privacy_of(s.home), bool(message(s, "PrivacyConflict"))) == ("off", True)


async def test_a_radio_whose_devices_were_paired_without_privacy_does_not_follow(story):
    s = await story()
    s.home.bluetoothd.plug_in(DONGLE)
    await asyncio.sleep(30)
    await set_privacy(s, "device", DONGLE)
    assert (s.fleet.privacy_of(s.home), bool(message(s, "PrivacyConflict"))) == ("off", True)
