"""A keyboard that was shared with the node or reserved is not free when its Peripheral is lost."""

from dataclasses import replace
from unittest.mock import AsyncMock

import pytest
from bluetooth_operator import names
from bluetooth_operator.act.api.calls import ApiCalls
from bluetooth_operator.act.api.object_creation import adopt
from bluetooth_operator.bonds.encryption import NO_KEYS
from bluetooth_operator.kinds.bond_secret import secret_manifest, secret_name
from bluetooth_operator.kinds.restrictions import Restrictions
from bluetooth_operator.plan.actions import Adopt, HoldBond, SaveBond, WriteStatus
from bluetooth_operator.plan.gone_nodes import leader
from bluetooth_operator.plan.peripherals import peripherals
from bluetooth_operator.plan.plan import plan
from bluetooth_operator.plan.storage.key_actions import key_actions
from bluetooth_operator.plan.storage.records import desired_storage
from bluetooth_operator.plan.storage.saving_to_secrets import secrets

from . import test_readers as readers
from .bond_worlds import ON_DISK, world_with
from .conftest import PAD
from .fakes import FakeApi

# The field of the Peripheral -> what the operator keeps, and the annotation of the Secret.
RESTRICTIONS = {
    "shared": ({"sharedWithNode": True}, Restrictions(is_shared=True), {names.SHARED_ANNOTATION: "true"}),
    "reserved": ({"reservedFor": "work"}, Restrictions(reserved_for="work"), {names.RESERVED_ANNOTATION: "work"}),
}  # fmt: skip
pytestmark = pytest.mark.parametrize(
    ("spec", "kept", "annotation"), RESTRICTIONS.values(), ids=RESTRICTIONS
)


def stored_world(build, in_secret, spec):
    """Return a World with a saved key, and with a Peripheral unless `spec` is None."""
    world = world_with(build, secret={"files": ON_DISK, "restrictions": in_secret})
    objects = [] if spec is None else [build.peripheral_object(**spec)]
    parsed = build.cluster(peripherals=objects).peripherals
    return replace(world, cluster=replace(world.cluster, peripherals=parsed))


def test_the_secret_repeats_the_peripheral(build, spec, kept, annotation):
    (action,) = secrets(stored_world(build, Restrictions(), spec))
    annotations = secret_manifest(action.bond, "system")["metadata"]["annotations"]
    assert annotation.items() <= annotations.items()


async def test_the_secret_loses_what_a_user_has_ended(build, spec, kept, annotation):
    world = stored_world(build, kept, {})
    (action,) = secrets(world)
    api = AsyncMock()
    api.get.return_value = secret_manifest(world.objects.bonds[PAD], "system")
    calls = ApiCalls(api, "system", NO_KEYS, AsyncMock())
    await calls.execute(SaveBond(action.bond, action.bond.version))
    # An apply would leave the annotation if a restore has written it.
    patched = api.patch.call_args.args[2]["metadata"]["annotations"]
    assert dict.fromkeys(annotation).items() <= patched.items()


async def test_the_new_peripheral_gets_it_from_the_secret(build, spec, kept, annotation):
    world = stored_world(build, kept, None)
    assert all(action.bond.restrictions == kept for action in secrets(world))
    (action,) = (action for action in peripherals(world) if isinstance(action, Adopt))
    api = FakeApi()
    api.create = AsyncMock()
    await adopt(api, "system", action)
    assert api.create.call_args.args[1]["spec"] == spec


def test_no_pod_reads_the_keyboard_before_the_peripheral_is_back(spec, kept, annotation):
    world = readers.world_with(readers=["games"])
    bonds = {PAD: replace(world.objects.bonds[PAD], restrictions=kept)}
    world = replace(world, cluster=replace(world.cluster, peripherals={}, bonds=bonds))
    assert not readers.forwarded(world)
    assert readers.refusal(world, readers.claim_of("games"))
    assert plan(world).relay.peripherals[0].exclusive is not kept.is_shared


def test_a_new_pairing_keeps_it(build, spec, kept, annotation):
    (action,) = secrets(world_with(build, secret={"restrictions": kept}, pairing_record={}))
    assert (action.bond.files, action.bond.restrictions) == (ON_DISK, kept)


def test_a_key_is_held_with_it_if_the_datastore_loses_both_objects(build, spec, kept, annotation):
    ledger = desired_storage(stored_world(build, Restrictions(), spec)).ledger
    actions = key_actions(replace(world_with(build), ledger=ledger))
    (action,) = (action for action in actions if isinstance(action, HoldBond))
    assert action.bond.restrictions == kept


async def test_the_leader_annotates_the_secret_of_a_gone_node(build, spec, kept, annotation):
    peripheral = build.peripheral_object(**spec) | {"status": {"node": "gone"}}
    cluster = build.cluster(adapters=[build.adapter_object(node="gone")], peripherals=[peripheral])
    world = build.world(adapter=None, cluster=cluster, operators={"node-1": frozenset()})
    api = FakeApi()
    for guarded in leader(world):
        if isinstance(guarded.action, WriteStatus):
            await ApiCalls(api, "system", NO_KEYS, AsyncMock()).execute(guarded.action)
    patches = [body for _, kind, body in api.calls if kind == "Secret"]
    assert patches == [(secret_name(PAD), {"metadata": {"annotations": annotation}})]
