"""A node loads the keys that it lacks, and removes only those that are certainly outdated."""

from dataclasses import replace

import pytest
from bluetooth_operator.kinds.ledger import Ledger, StoredPairing, digests, receipt
from bluetooth_operator.plan.actions import (
    Delete,
    HoldBond,
    LoadBonds,
    RemoveFiles,
    SaveBond,
    SetPrivacy,
    Unpair,
)
from bluetooth_operator.plan.plan import Plan, plan
from bluetooth_operator.plan.storage.key_actions import key_actions
from bluetooth_operator.plan.storage.radio_readiness import RadioState, radio_states
from bluetooth_operator.plan.storage.records import desired_storage, receipts
from bluetooth_operator.plan.storage.saving_to_secrets import secrets
from bluetooth_operator.world import Privacy

from .bond_worlds import ANOTHER, ELSEWHERE, ON_DISK, OTHER_RADIO, THEIRS, TICKET, world_with
from .conftest import PAD, RADIO, radio

KEY = (RADIO, PAD)
UNPAIRED, MISSING = {"shared": (ON_DISK, 4)}, {"secret": {}, "device": None}
OFF, PAIRING = {"adapter": radio(powered=False)}, {"window": {"approved": OTHER_RADIO}}
LOST = UNPAIRED | {"receipts": []}
UNPLUGGED = {"adapter": None, "device": None, "changing_files": {KEY: ON_DISK}}
ACTIONS = {
    "unpaired meanwhile": (UNPAIRED, Unpair),
    "moved to another radio": (UNPAIRED | {"secret": ELSEWHERE}, Unpair),
    "unpaired, but its objects are not read": (UNPAIRED | {"unread": True}, None),
    "unpaired, but the radio is off": (UNPAIRED | OFF, None),
    "unpaired, but a pairing runs": (UNPAIRED | PAIRING, None),
    "unpaired while its radio is unplugged": (UNPAIRED | UNPLUGGED, RemoveFiles),
    "lost with a restore": (LOST, HoldBond),
    "lost while its radio is unplugged": (LOST | UNPLUGGED, HoldBond),
    "held": (LOST | {"held": True}, None),
    "another key is in the Secret: held first": (LOST | {"secret": {}}, HoldBond),
    "and then replaced": (LOST | {"secret": {}, "held": True}, LoadBonds),
    "held, and paired again": ({"secret": {"files": ON_DISK, "pairing": 7}, "held": True, "request": {}}, Delete),
    "held, and a backup has brought a higher number": (LOST | {"secret": {"pairing": 7}, "held": True}, LoadBonds),
    "held, and the key file has changed": (LOST | {"held": True, "bond_key": "new"}, SaveBond),
    "a foreign bond": ({}, None),
    "paired again here by another node: replaced, not removed": (UNPAIRED | {"secret": {}}, LoadBonds),
    "never loaded": (MISSING, LoadBonds),
    "never loaded, but a pairing runs": (MISSING | PAIRING, None),
    "never loaded, but the folder is full": (MISSING | {"storage_problem": "full"}, None),
    "never loaded, and being unpaired": (MISSING | {"peripheral": RADIO, "deleting": True}, None),
    "lost by bluetoothd": (MISSING | {"shared": (ANOTHER, 5)}, None),
    "the key of another radio": (MISSING | {"secret": ELSEWHERE}, None),
    "a key that bluetoothd would refuse": (MISSING | {"secret": {"refusal": "debug key"}}, None),
    "a Secret without a key": (MISSING | {"secret": {"files": {}}}, None),
    "the same key": ({"secret": {"files": ON_DISK}}, None),
    "a newer key on disk": ({"secret": {}, "pairing_record": {}}, None),
    "another privacy": ({"privacy": Privacy("device")}, SetPrivacy),
    "a privacy of a later release": ({"privacy": Privacy(problem="format 99")}, None),
}  # fmt: skip


@pytest.mark.parametrize(("facts", "action"), ACTIONS.values(), ids=ACTIONS)
def test_what_is_done_with_the_bond_of_bluetoothd(build, facts, action):
    assert [type(it) for it in key_actions(world_with(build, **facts))] == [action] * bool(action)


def test_only_the_radio_with_a_missing_key_waits_for_it(build):
    worlds = (world_with(build, **MISSING | {"secret": secret}) for secret in ({}, ELSEWHERE))
    assert [radio_states(it)[RADIO] for it in worlds] == [RadioState.LOADING, RadioState.READY]


RECEIPTS = {
    "stored": ({"secret": {"files": ON_DISK}}, [ON_DISK]),
    "unpaired, and still on the disk": (UNPAIRED, [ON_DISK]),
    "lost with a restore": (LOST, []),
    "the Secret is from the snapshot": (LOST | {"secret": {}, "receipts": [ANOTHER]}, [ANOTHER]),
    "removed": ({"device": None, "receipts": [ON_DISK]}, []),
}


@pytest.mark.parametrize(("facts", "listed"), RECEIPTS.values(), ids=RECEIPTS)
def test_only_a_secret_gives_a_receipt_and_it_stays_as_long_as_the_key(build, facts, listed):
    assert receipts(world_with(build, **facts)) == {receipt(KEY, digests(it)) for it in listed}


@pytest.mark.parametrize("facts", [UNPAIRED, MISSING, {"peripheral": RADIO}])
def test_a_node_whose_objects_may_be_outdated_neither_removes_nor_writes_a_key(build, facts):
    def with_keys(world):
        whole = plan(world)
        kinds = {type(it) for it in whole.actions} & {Unpair, LoadBonds, SaveBond}
        return bool(kinds), whole.storage is not None

    world = world_with(build, **facts)
    assert with_keys(world) == (True, True)
    assert with_keys(replace(world, api_reachable=False)) == (False, False)


def unlisted(world):
    return replace(world, cluster=replace(world.cluster, radios=frozenset()))


def moved_away(world):
    adapter = world.cluster.adapters[RADIO]
    adapters = {RADIO: replace(adapter, status=replace(adapter.status, node="other"))}
    return replace(world, cluster=replace(world.cluster, adapters=adapters))


GONE, FAILED = (
    UNPAIRED | {"device": None},
    UNPAIRED | {"secret": {}, "device": None, "pairing_record": {}},
)
EARLIER = {"request": "uid-earlier"}
# What remains: the files, the ledger's number of the shared key, and the ticket.
STORAGE = {
    "stored": ({"secret": {"files": ON_DISK}}, None, (True, 5, False)),
    "stored for its ticket": ({"secret": {"files": ON_DISK, "pairing": 7}, "pairing_record": {}, "request": {}}, None, (True, 7, False)),
    "unpaired, and still in bluetoothd": (UNPAIRED, None, (True, 4, False)),
    "unpaired, and gone from bluetoothd": (GONE, None, (False, None, False)),
    "gone, but its objects are not read": (GONE | {"unread": True}, None, (True, 4, False)),
    "gone, but it has a Secret": (GONE | {"secret": {}}, None, (True, 4, False)),
    "gone, but its radio is not listed": (GONE, unlisted, (True, 4, False)),
    "its radio is on another node": (GONE | {"secret": {}, "adapter": None}, moved_away, (False, None, False)),
    "a first pairing runs": ({"device": None, "pairing_record": {}, "request": {}}, None, (True, None, True)),
    "a first pairing was given up": ({"device": None, "pairing_record": {}}, None, (False, None, False)),
    "given up, and the radio is off": ({"device": None, "pairing_record": {}} | OFF, None, (False, None, False)),
    "a second pairing runs": (FAILED | {"secret": EARLIER, "request": {}}, None, (True, 4, True)),
    "a second pairing has failed: the old key is loaded again": (FAILED, None, (True, None, False)),
    "it has failed before it removed the old key": (UNPAIRED | {"secret": {}, "pairing_record": {"before": {PAD: digests(ON_DISK)}}}, None, (True, 4, False)),
    "it may have failed, but the radio is off": (FAILED | OFF, None, (True, 4, True)),
    "it may have failed, but the radio is unplugged": (FAILED | {"adapter": None}, None, (True, 4, True)),
    "its new key is not saved yet": (UNPAIRED | {"secret": EARLIER, "pairing_record": {}}, None, (True, 4, True)),
}  # fmt: skip


@pytest.mark.parametrize(("facts", "change", "expected"), STORAGE.values(), ids=STORAGE)
def test_what_a_node_keeps_of_a_bond(build, facts, change, expected):
    world = world_with(build, **facts)
    kept = desired_storage(change(world) if change else world)
    shared = kept.ledger.stored.get(KEY)
    assert (
        KEY not in kept.removed,
        shared and shared.number,
        KEY in kept.ledger.pairing_records,
    ) == expected


def test_a_restored_key_does_not_count_as_that_of_an_earlier_ticket(build):
    ledger = (
        Ledger()
        .with_pairing_record(KEY, TICKET)
        .with_restored([build.stored(files=ANOTHER, pairing=5)])
    )
    assert ledger == Ledger({KEY: StoredPairing(digests(ANOTHER), 5, "games")})


OWN = {"peripheral": RADIO}
# The namespace, the request and the number that are saved with the key on disk.
SAVED = {
    "a first pairing": (OWN | {"pairing_record": {}}, ("games", "uid-pad", 7)),
    "a second pairing": ({"secret": EARLIER, "pairing_record": {}}, ("games", "uid-pad", 7)),
    "it had no owner": ({"secret": {"namespace": ""}, "pairing_record": {}}, ("games", "uid-pad", 7)),
    "another namespace stays its owner": ({"secret": THEIRS, "pairing_record": {}}, ("theirs", "", 7)),
    "it moves here": ({"secret": ELSEWHERE, "pairing_record": {}}, ("games", "uid-pad", 7)),
    "a new key without a request": ({"secret": {}, "shared": (ANOTHER, 5)}, ("games", "", 5)),
    "the Secret is from a backup": ({"secret": {}, "shared": (ON_DISK, 6)}, ("games", "", 6)),
    "the Secret is from a snapshot": ({"secret": {}, "shared": (ON_DISK, 900), "receipts": [ANOTHER]}, ("games", "", 6)),
    "the Secret was deleted": (OWN | UNPAIRED, ("", "", 4)),
    "the Secret is newer": (OWN | UNPAIRED | {"secret": {}}, None),
    "the Secret cannot be read": ({"secret": {"problem": "format 99"}, "pairing_record": {}}, None),
    "the Secret is not read yet": (OWN | {"pairing_record": {}, "unread": True}, None),
    "it is being unpaired": (OWN | {"pairing_record": {}, "deleting": True}, None),
    "no Peripheral shows that it is wanted": ({"pairing_record": {}, "request": {}}, None),
}  # fmt: skip


@pytest.mark.parametrize(("facts", "expected"), SAVED.values(), ids=SAVED)
def test_when_the_key_on_disk_is_saved_and_for_whom(build, facts, expected):
    bonds = [action.bond for action in secrets(world_with(build, **facts))]
    saved = [(it.namespace, it.request, it.pairing) for it in bonds if it.files == ON_DISK]
    assert saved == [expected] * bool(expected)
    assert all(it.adapter == RADIO and it.files in (ON_DISK, ANOTHER) for it in bonds)


@pytest.mark.parametrize("facts", [{"is_loading": True}, {"cluster": None}])
def test_nothing_is_planned_before_the_objects_and_the_bonds_are_there(build, facts):
    assert plan(replace(world_with(build, **UNPAIRED), **facts)) == Plan()


def test_no_file_is_removed_while_bluetoothd_shows_nothing(build):
    assert plan(world_with(build, **UNPAIRED, available=False)).storage is None


def test_the_secret_of_another_radio_stays_until_the_new_key_is_complete(build):
    world = world_with(build, secret=ELSEWHERE, pairing_record={})
    assert list(secrets(replace(world, bond_files={}, changing_files=world.bond_files))) == []
