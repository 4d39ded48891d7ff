"""A blocked device stays blocked until a user unblocks it, wherever the block is stored.

The Peripheral decides. The Secret repeats the block for backups, and the ledger repeats it for the
case that a restore of the datastore loses both objects.
"""

import base64
import json
from dataclasses import replace
from unittest.mock import AsyncMock, Mock

import pytest
from bluetooth_operator import names
from bluetooth_operator.act.api.calls import ApiCalls
from bluetooth_operator.act.api.object_creation import adopt
from bluetooth_operator.act.bluez.blocking import set_blocked
from bluetooth_operator.bonds.encryption import NO_KEYS
from bluetooth_operator.bonds.ledger_file import LedgerFile
from bluetooth_operator.kinds.bond_secret import parse_secret, secret_manifest, secret_name
from bluetooth_operator.kinds.ledger import Ledger, StoredPairing, digests
from bluetooth_operator.kinds.resources import PERIPHERALS
from bluetooth_operator.kinds.restrictions import Restrictions
from bluetooth_operator.observe.datastore_restore import Restores
from bluetooth_operator.plan.actions import Adopt, HoldBond, SetBlocked, WriteStatus
from bluetooth_operator.plan.controllers.blocking import devices_to_block
from bluetooth_operator.plan.controllers.trust import is_untrusted
from bluetooth_operator.plan.gone_nodes import leader
from bluetooth_operator.plan.peripherals import peripherals
from bluetooth_operator.plan.storage.key_actions import key_actions
from bluetooth_operator.plan.storage.records import desired_storage
from bluetooth_operator.plan.storage.saving_to_secrets import secrets
from bluezclient import BluezError

from .bond_worlds import ON_DISK, world_with
from .conftest import NOW, PAD, RADIO
from .fakes import FakeApi

KEY = (RADIO, PAD)
NO_PERIPHERAL = None
# `spec.trusted` of the Peripheral, and whether the Secret is marked -> whether the device is blocked.
BLOCKS = {
    "neither object blocks it": (True, False, False),
    "a user has just blocked it": (False, False, True),
    "both objects block it": (False, True, True),
    "a user has just unblocked it": (True, True, False),
    "only an unmarked Secret exists": (NO_PERIPHERAL, False, False),
    "only a marked Secret exists": (NO_PERIPHERAL, True, True),
}
each_block = pytest.mark.parametrize(
    ("trusted", "is_marked", "is_blocked"), BLOCKS.values(), ids=BLOCKS
)


def with_peripheral(build, world, trusted):
    """Return the World with a Peripheral that has this value of `spec.trusted`, or without one."""
    objects = [] if trusted is NO_PERIPHERAL else [build.peripheral_object(trusted=trusted)]
    parsed = build.cluster(peripherals=objects).peripherals
    return replace(world, cluster=replace(world.cluster, peripherals=parsed))


def stored_world(build, trusted, is_marked):
    """Return a World in which bluetoothd and the Secret contain the same key."""
    world = world_with(build, secret={"files": ON_DISK, "restrictions": Restrictions(is_marked)})
    return with_peripheral(build, world, trusted)


@each_block
def test_the_peripheral_decides_and_without_it_the_secret(build, trusted, is_marked, is_blocked):
    world = stored_world(build, trusted, is_marked)
    assert is_untrusted(world, PAD) is is_blocked
    assert [device.address for device in devices_to_block(world, RADIO)] == [PAD] * is_blocked


@each_block
def test_the_secret_repeats_the_block(build, trusted, is_marked, is_blocked):
    world = stored_world(build, trusted, is_marked)
    versions = [world.objects.bonds[PAD], *(action.bond for action in secrets(world))]
    assert versions[-1].restrictions.is_blocked is is_blocked


@each_block
def test_a_new_pairing_does_not_change_the_block(build, trusted, is_marked, is_blocked):
    world = world_with(build, secret={"restrictions": Restrictions(is_marked)}, pairing_record={})
    (action,) = secrets(with_peripheral(build, world, trusted))
    assert (action.bond.files, action.bond.restrictions.is_blocked) == (ON_DISK, is_blocked)


def test_a_malformed_peripheral_does_not_lift_the_block_of_the_secret(build):
    world = world_with(build, secret={"restrictions": Restrictions(True)}, pairing_record={})
    (action,) = secrets(with_peripheral(build, world, "no"))
    assert action.bond.restrictions.is_blocked


@each_block
def test_the_ledger_records_a_block_of_either_object(build, trusted, is_marked, is_blocked):
    ledger = desired_storage(stored_world(build, trusted, is_marked)).ledger
    assert ledger.stored[KEY].restrictions.is_blocked is (is_blocked or is_marked)


@pytest.mark.parametrize("is_blocked", [False, True])
def test_the_next_process_reads_the_block_from_the_ledger(tmp_path, is_blocked):
    ledger = Ledger({KEY: StoredPairing(digests(ON_DISK), 5, "games", Restrictions(is_blocked))})
    LedgerFile(tmp_path).write(ledger)
    assert LedgerFile(tmp_path).value == ledger


@pytest.mark.parametrize("is_blocked", [False, True])
def test_a_held_key_is_held_with_its_block(build, is_blocked):
    ledger = Ledger(
        {KEY: StoredPairing(digests(ON_DISK), 5, restrictions=Restrictions(is_blocked))}
    )
    world = replace(world_with(build), ledger=ledger)
    (action,) = (action for action in key_actions(world) if isinstance(action, HoldBond))
    assert (
        parse_secret(secret_manifest(action.bond, "system")).restrictions.is_blocked is is_blocked
    )


@pytest.mark.parametrize("is_marked", [False, True])
def test_a_peripheral_that_is_created_for_a_marked_secret_is_blocked(build, is_marked):
    actions = peripherals(stored_world(build, NO_PERIPHERAL, is_marked))
    assert [action.restrictions.is_blocked for action in actions if isinstance(action, Adopt)] == [
        is_marked
    ]


def restored_settings(spec):
    """Return the Secret in which `kubectl bluetooth restore` leaves a Peripheral."""
    saved = {"metadata": {"labels": {}, "annotations": {}}, "spec": spec}
    data = {"object": base64.b64encode(json.dumps(saved).encode())}
    return {"metadata": {"name": f"{secret_name(PAD)}-spec"}, "data": data}


# The restored spec, and whether the bond's Secret is marked -> the spec of the new Peripheral.
SETTINGS = {
    "no settings were restored": (None, True, {"trusted": False}),
    "the settings trust it": ({"trusted": True, "alias": "Sofa"}, True, {"trusted": False, "alias": "Sofa"}),
    "the settings block it": ({"trusted": False}, False, {"trusted": False}),
    "the settings are damaged": ("damaged", True, {"trusted": False}),
    "nothing blocks it": ({"trusted": True}, False, {"trusted": True}),
}  # fmt: skip


@pytest.mark.parametrize(("restored", "is_marked", "spec"), SETTINGS.values(), ids=SETTINGS)
async def test_a_block_wins_over_restored_settings(restored, is_marked, spec):
    api = FakeApi()
    api.create = AsyncMock()
    if restored is not None:
        api.objects["Secret", f"{secret_name(PAD)}-spec"] = restored_settings(restored)
    await adopt(
        api, "system", Adopt(PERIPHERALS, PAD.dashes, "f", restrictions=Restrictions(is_marked))
    )
    assert api.create.call_args.args[1]["spec"] == spec


@pytest.mark.parametrize("trusted", [False, True])
async def test_the_leader_marks_the_secret_of_a_node_that_is_gone(build, trusted):
    peripheral = build.peripheral_object(trusted=trusted)
    peripheral["status"] = {"node": "gone", "connected": True}
    cluster = build.cluster(adapters=[build.adapter_object(node="gone")], peripherals=[peripheral])
    world = build.world(adapter=None, cluster=cluster, operators={"node-1": frozenset()})
    api = FakeApi()
    calls = ApiCalls(api, "system", NO_KEYS, AsyncMock())
    for guarded in leader(world):
        if isinstance(guarded.action, WriteStatus):
            await calls.execute(guarded.action)
    mark = {"metadata": {"annotations": {names.BLOCKED_ANNOTATION: "true"}}}
    patches = [body for _, kind, body in api.calls if kind == "Secret"]
    assert patches == ([] if trusted else [(secret_name(PAD), mark)])


@pytest.mark.parametrize(
    ("before", "after", "is_reported"),
    [(False, True, True), (False, False, False), (True, True, False)],
)
def test_a_restore_that_lifts_a_block_is_reported(build, before, after, is_reported):
    restores = Restores()
    restores.observe(stored_world(build, before, False).cluster, NOW)
    restores.renewed(has_gone_back=False)
    restores.renewed(has_gone_back=True)
    restore = restores.observe(stored_world(build, after, False).cluster, NOW)
    assert (KEY in restore.revived) is is_reported


@pytest.mark.parametrize("call", ["set_trusted", "disconnect"])
async def test_an_le_device_is_blocked_even_if_an_earlier_step_fails(build, call):
    bluez = AsyncMock(state=Mock())
    bluez.state.require_device.return_value = build.pad(uuids=frozenset({names.HID_OVER_GATT}))
    getattr(bluez, call).side_effect = BluezError("it has failed")
    await set_blocked(bluez, Mock(), SetBlocked(RADIO, PAD, True))
    bluez.set_blocked.assert_awaited_once_with(PAD, True, adapter=RADIO)
