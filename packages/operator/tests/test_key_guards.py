"""A key is overwritten or deleted only if it is saved elsewhere, or if a user has decided that."""

from contextlib import nullcontext
from dataclasses import replace
from unittest.mock import AsyncMock, Mock

import pytest
from bluetooth_operator import names
from bluetooth_operator.bonds.identity import read_identities, write_privacy
from bluetooth_operator.kinds.bond_secret import StoredBond, parse_secret, secret_manifest
from bluetooth_operator.kinds.ledger import Ledger, StoredPairing, digests, receipt
from bluetooth_operator.kinds.metadata import Version
from bluetooth_operator.plan.actions import (
    FinishUnpairing,
    HoldBond,
    LoadBonds,
    ObservedVersions,
    SaveBond,
    SetPrivacy,
    Unpair,
)
from bluetooth_operator.plan.controllers.controller import controllers
from bluetooth_operator.plan.controllers.unpairing import unpair
from bluetooth_operator.plan.keys.identity_keys import (
    identity_receipts,
    identity_steps,
    ledger_entries,
)
from bluetooth_operator.plan.storage.bonds_removed_by_others import removed_bonds
from bluetooth_operator.plan.storage.key_actions import key_actions
from bluetooth_operator.world import Privacy
from bluezclient import Address
from draplugin.kube import Conflict, Unavailable

from .bond_worlds import ANOTHER, ON_DISK, world_with
from .conftest import INFO, PAD, RADIO
from .fakes import FakeApi
from .wiring import action_handler

OWN, OTHER = (b"[General]\nIdentityResolvingKey=%s\n" % (digit * 32) for digit in (b"1", b"2"))
PRIVATE = Privacy("device", frozenset({RADIO}))
OWN_DIGESTS = digests({"identity": OWN})
SEEN = receipt((RADIO, Address.ZERO), OWN_DIGESTS)
SEEN_HELD = receipt((RADIO, Address.ZERO), OWN_DIGESTS, is_held=True)


def identity(content, pairing=5, **changes):
    return StoredBond(RADIO, Address.ZERO, {"identity": content}, pairing=pairing, **changes)


def identity_world(build, secret=None, receipts=(), is_held=False, is_read=True):
    """Return a World in which the radio uses the identity key OWN, which has the number 5."""
    cluster = replace(
        build.cluster(adapters=[build.adapter_object() | {"spec": {"privacy": "device"}}]),
        identities={RADIO: secret} if secret else {},
        read_identities=frozenset([RADIO] * is_read),
        held=(identity(OWN, held=SEEN_HELD, version=Version("uid-held", "6")),) * is_held,
    )
    return build.world(
        cluster=cluster,
        privacy=PRIVATE,
        identities={RADIO: OWN},
        ledger=Ledger(identities={RADIO: StoredPairing(OWN_DIGESTS, 5)}),
        receipts=frozenset(receipts),
    )


NOTHING, SAVED, HELD, REPLACED = [], [SaveBond], [HoldBond], [SetPrivacy]
UNREADABLE = {"problem": "its entry identity has no key"}
IDENTITIES = {
    "the Secret contains it": ({"secret": identity(OWN)}, NOTHING),
    "the Secret is not read yet": ({"is_read": False}, NOTHING),
    "a restore has lost the Secret": ({}, SAVED),
    "a user has deleted the Secret": ({"receipts": [SEEN]}, SAVED),
    "a backup has brought an earlier key": ({"secret": identity(OTHER, 3), "receipts": [SEEN]}, SAVED),
    "a restore has brought another key": ({"secret": identity(OTHER, 9)}, HELD),
    "it is held": ({"secret": identity(OTHER, 9), "is_held": True}, REPLACED),
    "a user has discarded the held key": ({"secret": identity(OTHER, 9), "receipts": [SEEN_HELD]}, REPLACED),
    "a user has replaced the key": ({"secret": identity(OTHER, 9), "receipts": [SEEN]}, REPLACED),
    "an earlier Secret cannot be read": ({"secret": identity(b"", 3, **UNREADABLE), "receipts": [SEEN]}, NOTHING),
    "a later Secret cannot be read": ({"secret": identity(b"", 9, **UNREADABLE), "receipts": [SEEN]}, NOTHING),
}  # fmt: skip


@pytest.mark.parametrize(("facts", "expected"), IDENTITIES.values(), ids=IDENTITIES)
def test_what_happens_to_the_identity_key_of_this_node(build, facts, expected):
    actions = list(key_actions(identity_world(build, **facts)))
    assert [type(action) for action in actions] == expected
    for action in actions:
        if isinstance(action, SetPrivacy):
            assert action.replaced == {RADIO}
            assert action.observed_versions.receipts == set(facts.get("receipts", ()))
        else:
            written = parse_secret(secret_manifest(action.bond, "system"))
            assert written.files == {"identity": OWN}
            assert bool(written.held) is isinstance(action, HoldBond)


def test_an_identity_key_is_saved_only_over_the_version_that_was_judged(build):
    secret = identity(OTHER, 3, version=Version("uid", "8"))
    (action,) = identity_steps(identity_world(build, secret, [SEEN]))
    assert (action.over, action.observed_versions.receipts) == (secret.version, {SEEN})


def test_the_missing_identity_key_of_an_unplugged_radio_is_saved_again(build):
    world = identity_world(build, receipts=[SEEN])
    unplugged = replace(world, bluez=replace(world.bluez, adapters={}))
    assert [type(action) for action in identity_steps(unplugged)] == SAVED


RECEIPTS = {
    "the Secret contains the key": ({"secret": identity(OWN, 8)}, {SEEN}, 8),
    "there is no Secret": ({}, set(), 5),
    "the Secret contains another key": ({"secret": identity(OTHER, 9)}, set(), 5),
    "it contained the key before": ({"secret": identity(OTHER, 9), "receipts": [SEEN]}, {SEEN}, 5),
    "the key is held": ({"secret": identity(OTHER, 9), "is_held": True}, {SEEN_HELD}, 5),
}


@pytest.mark.parametrize(("facts", "receipts", "number"), RECEIPTS.values(), ids=RECEIPTS)
def test_only_a_secret_with_the_identity_key_gives_it_a_receipt_and_a_number(
    build, facts, receipts, number
):
    world = identity_world(build, **facts)
    assert identity_receipts(world) == receipts
    assert ledger_entries(world) == {RADIO: StoredPairing(OWN_DIGESTS, number)}


# The node's key, the Secret's key, whether the plan replaces the node's key, and the receipts that
# the Lease lists now -> the key that bluetoothd gets, or None if the action is refused.
WRITES = {
    "both have the same key": (OWN, OWN, False, "", OWN),
    "the node has no key": (None, OTHER, False, "", OTHER),
    "the Secret is missing": (OWN, None, False, "", OWN),
    "the Secret has changed since the plan": (OWN, OTHER, False, SEEN, None),
    "the plan replaces the key": (OWN, OTHER, True, SEEN, OTHER),
    "a restore has overtaken that plan": (OWN, OTHER, True, "", None),
}


@pytest.mark.parametrize(
    ("own", "saved", "is_replaced", "listed", "written"), WRITES.values(), ids=WRITES
)
async def test_which_identity_key_bluetoothd_gets(own, saved, is_replaced, listed, written):
    api = FakeApi()
    api.create = AsyncMock()
    annotations = {names.RECEIPTS_ANNOTATION: listed}
    api.objects["Lease", "n"] = {"metadata": {"name": "n", "annotations": annotations}}
    if saved:
        api.objects["Secret", identity(saved).name] = secret_manifest(identity(saved), "system")
    storage = Mock(identities={RADIO: own} if own else {}, set_privacy=AsyncMock())
    observed_versions = ObservedVersions(
        Address.ZERO, Version(), ("", False), "n", frozenset({SEEN})
    )
    action = SetPrivacy(PRIVATE, frozenset([RADIO] * is_replaced), observed_versions)
    executing = action_handler(api, Mock(), None, storage, None, "system").execute(action)
    if written is None:
        with pytest.raises(Conflict):
            await executing
        storage.set_privacy.assert_not_called()
    else:
        await executing
        storage.set_privacy.assert_called_once_with(PRIVATE, {RADIO: written})
    created = [parse_secret(call.args[1]).files for call in api.create.call_args_list]
    assert created == ([] if saved else [{"identity": own}])


# The file on disk, the setting, and whether the ledger lists OWN -> whether the file is ours.
FILES = {
    "privacy is on": (OWN, PRIVATE, False, True),
    "privacy was switched off": (OWN, Privacy(), True, True),
    "bluetoothd has made the key": (OTHER, Privacy("device"), False, False),
    "bluetoothd has replaced the key": (OTHER, Privacy("device"), True, False),
    "the file contains no key": (b"[General]\n", PRIVATE, True, False),
}


@pytest.mark.parametrize(("content", "privacy", "is_listed", "is_ours"), FILES.values(), ids=FILES)
def test_only_an_identity_key_that_the_operator_has_written_is_protected(
    tmp_path, content, privacy, is_listed, is_ours
):
    write_privacy(tmp_path, privacy, {RADIO: content})
    ledger = Ledger(identities={RADIO: StoredPairing(OWN_DIGESTS)} if is_listed else {})
    assert read_identities(tmp_path, privacy, ledger) == ({RADIO: content} if is_ours else {})


UNPAIRINGS = {
    "the Secret contains the key": ({"secret": {"files": ON_DISK}}, [Unpair]),
    "the key was made for a request that exists": ({"secret": {}, "pairing_record": {}, "request": {}}, [Unpair]),
    "the key was made after the restored snapshot": ({"secret": {}, "pairing_record": {}}, [HoldBond]),
    "the key was stored after the restored snapshot": ({"secret": {}, "shared": (ON_DISK, 7), "receipts": [ANOTHER]}, [HoldBond]),
    "that key is held": ({"secret": {}, "shared": (ON_DISK, 7), "receipts": [ANOTHER], "held": True}, [FinishUnpairing]),
    "a key that was never stored is held": ({"secret": {}, "pairing_record": {}, "held": True}, [FinishUnpairing]),
    "a user has discarded that key": ({"secret": {}, "pairing_record": {}, "held": "discarded"}, [Unpair]),
}  # fmt: skip


@pytest.mark.parametrize(("facts", "expected"), UNPAIRINGS.values(), ids=UNPAIRINGS)
def test_an_unpairing_removes_only_the_key_that_the_user_has_meant(build, facts, expected):
    device = build.pad(trusted=False, connected=False)
    world = world_with(build, device=device, peripheral=RADIO, deleting=True, **facts)
    actions = [
        *key_actions(world),
        *unpair(world, world.objects.peripherals[PAD], *controllers(world)),
    ]
    assert [type(action) for action in actions] == expected


REMOVED = {"info": INFO + b"\n" + ON_DISK["info"].partition(b";\n")[2]}
RELOADS = {
    "another program has removed it": ({}, {}, True),
    "a user has deleted the Peripheral": ({}, {"peripherals": []}, False),
    "the keys of the Secret are refused": ({"refusal": "it is damaged"}, {}, False),
}


@pytest.mark.parametrize(("secret", "objects", "is_loaded"), RELOADS.values(), ids=RELOADS)
def test_which_removed_bond_may_return(build, secret, objects, is_loaded):
    cluster = build.cluster(bonds=[build.stored(files=REMOVED, **secret)], **objects)
    assert bool(removed_bonds(build.world(cluster=cluster))) is is_loaded


def test_a_bond_that_a_pairing_has_removed_does_not_return(build):
    cluster = build.cluster(bonds=[build.stored(files=REMOVED, request="uid-earlier")])
    assert removed_bonds(build.world(cluster=cluster, has_paired=True)) == ()


def test_a_secret_with_another_key_is_not_a_removed_bond(build):
    world = build.world(cluster=build.cluster(bonds=[build.stored(files=REMOVED)]))
    earlier = Ledger({(RADIO, PAD): StoredPairing(digests(ANOTHER))})
    assert removed_bonds(replace(world, ledger=earlier)) == ()


@pytest.mark.parametrize(("node", "is_removed"), [("node-1", False), ("node-2", True)])
def test_a_held_key_leaves_the_disk_only_if_its_radio_has_left_the_node(build, node, is_removed):
    world = world_with(build, shared=(ON_DISK, 5), receipts=[])
    cluster = build.cluster(adapters=[build.adapter_object(node=node)], peripherals=[])
    (action,) = key_actions(replace(world, cluster=cluster))
    assert (type(action), action.is_removed) == (HoldBond, is_removed)


BOND = StoredBond(RADIO, PAD, ON_DISK)
# The plan has seen the receipt SEEN, and neither a Secret nor a Peripheral of the device.
READING = ObservedVersions(PAD, Version(), ("", False), "n", frozenset({SEEN}))
OVERWRITES = {
    "the key on disk": LoadBonds((), (READING,)),
    "the key in the Secret": SaveBond(BOND, observed_versions=READING),
}


def actor_with_receipts(listed):
    """Return an Actor, its API server and its disk. The node's Lease lists these receipts."""
    api = FakeApi()
    annotations = {names.RECEIPTS_ANNOTATION: listed}
    api.objects["Lease", "n"] = {"metadata": {"name": "n", "annotations": annotations}}
    bluez = Mock()
    bluez.state.device.return_value = None
    storage = Mock(load=AsyncMock())
    return action_handler(api, bluez, None, storage, None, "system"), api, storage


@pytest.mark.parametrize("is_restored", [False, True])
@pytest.mark.parametrize("action", OVERWRITES.values(), ids=OVERWRITES)
async def test_no_key_is_overwritten_if_a_restore_has_overtaken_the_plan(action, is_restored):
    handler, api, storage = actor_with_receipts("" if is_restored else SEEN)
    with pytest.raises(Conflict) if is_restored else nullcontext():
        await handler.execute(action)
    is_written = storage.load.called or any(verb != "get" for verb, *_ in api.calls)
    assert is_written is not is_restored


@pytest.mark.parametrize("error", [None, Unavailable("the server is away")])
async def test_a_doubtful_key_leaves_the_disk_only_after_it_is_held(error):
    handler, api, storage = actor_with_receipts(SEEN)
    api.create = AsyncMock(side_effect=error)
    with pytest.raises(Unavailable) if error else nullcontext():
        await handler.execute(HoldBond(replace(BOND, held="1"), READING, is_removed=True))
    assert storage.remove.called is (error is None)
