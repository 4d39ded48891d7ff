"""A device belongs to the namespace that has paired it, and every copy of its key records that."""

from dataclasses import replace
from unittest.mock import AsyncMock, Mock

import pytest
from bluetooth_operator import names
from bluetooth_operator.act.bluez.pairing_recorder import PairingRecorder
from bluetooth_operator.bonds.ledger_file import LedgerFile
from bluetooth_operator.kinds.bond_secret import parse_secret, secret_manifest
from bluetooth_operator.kinds.ledger import Ledger, StoredPairing, digests
from bluetooth_operator.kinds.metadata import Version
from bluetooth_operator.plan.actions import HoldBond, WriteStatus
from bluetooth_operator.plan.pairing.phases import step
from bluetooth_operator.plan.pairing.window import DesiredWindow
from bluetooth_operator.plan.storage.key_actions import key_actions
from bluetooth_operator.plan.storage.records import desired_storage
from bluetooth_operator.plan.storage.saving_to_secrets import secrets
from draplugin.kube import Conflict

from .bond_worlds import ELSEWHERE, ON_DISK, THEIRS, TICKET, world_with
from .conftest import PAD, RADIO, recorded_approval

KEY = (RADIO, PAD)
OF_MEDIA = {KEY: StoredPairing(digests(ON_DISK), 5, "media")}
# The ledger, and the objects of the cluster -> the namespace of the held key. The ticket is of games.
HELD_KEYS = {
    "a restore has lost its Secret": (Ledger(OF_MEDIA), {}, "media"),
    "a restore has lost its request": (Ledger({}, {KEY: TICKET}), {}, "games"),
    "it was paired again after it was stored": (Ledger(OF_MEDIA, {KEY: TICKET}), {}, "games"),
    "another namespace owns the device": (Ledger({}, {KEY: TICKET}), {"secret": ELSEWHERE | THEIRS}, "games"),
}  # fmt: skip


@pytest.mark.parametrize(("ledger", "facts", "namespace"), HELD_KEYS.values(), ids=HELD_KEYS)
def test_a_held_key_keeps_the_namespace_that_has_paired_it(build, ledger, facts, namespace):
    world = replace(world_with(build, **facts), ledger=ledger)
    (action,) = (action for action in key_actions(world) if isinstance(action, HoldBond))
    assert parse_secret(secret_manifest(action.bond, "system")).namespace == namespace


def test_the_ledger_records_the_namespace_of_the_secret(build):
    world = world_with(build, secret={"files": ON_DISK} | THEIRS, peripheral=RADIO)
    assert desired_storage(world).ledger.stored[KEY].namespace == "theirs"


def test_a_deleted_secret_is_written_again_with_its_namespace(build):
    world = replace(world_with(build, peripheral=RADIO), ledger=Ledger(OF_MEDIA))
    assert [action.bond.namespace for action in secrets(world)] == ["media"]


# The UID and the namespace of the Secret: as the operator has judged it, and as the server has it.
OWNERS = {
    "there is no Secret": (None, None, True),
    "the Secret is unchanged": (("a", "games"), ("a", "games"), True),
    "another node has just created it": (None, ("a", "theirs"), False),
    "it was just handed over": (("a", "games"), ("a", "theirs"), False),
    "it was just replaced": (("a", "games"), ("b", "games"), False),
    "it was just deleted": (("a", "games"), None, False),
}


@pytest.mark.parametrize(("watched", "fresh", "may_pair"), OWNERS.values(), ids=OWNERS)
async def test_a_pairing_begins_only_if_the_server_confirms_the_owner(
    build, tmp_path, watched, fresh, may_pair
):
    bonds = [build.stored(namespace=watched[1], version=Version(watched[0]))] if watched else []
    world = build.world(cluster=build.cluster(bonds=bonds))
    listed = []
    if fresh:
        labels = {names.NAMESPACE_LABEL: fresh[1]}
        listed.append({"metadata": {"name": "bond", "uid": fresh[0], "labels": labels}})
    api = Mock(list_with_version=AsyncMock(return_value=(listed, "9")))
    ledger = LedgerFile(tmp_path)
    recorder = PairingRecorder(api, ledger, lambda: world, Mock())
    taking = recorder.begin(DesiredWindow("uid-pad", "games", RADIO, PAD, ""), PAD)
    if may_pair:
        await taking
    else:
        with pytest.raises(Conflict):
            await taking
    assert [
        pairing_record.namespace for pairing_record in ledger.value.pairing_records.values()
    ] == ["games"] * may_pair


@pytest.mark.parametrize(("namespace", "is_paired"), [("games", True), ("media", False)])
def test_a_pairing_completes_a_second_request_only_in_its_own_namespace(
    build, namespace, is_paired
):
    status = {
        "phase": "Open",
        "windowClosesAt": "2027-01-15T08:02:00Z",
        "conditions": recorded_approval(),
    }
    first = build.request_object(PAD.colons, **status)
    second = build.request_object(PAD.colons, name="second", namespace=namespace, **status)
    cluster = build.cluster(
        requests=[first, second],
        bonds=[build.stored(files=ON_DISK)],
        peripherals=[build.paired_peripheral()],
    )
    world = build.world(device=build.pad(), cluster=cluster, bond_files={KEY: ON_DISK})
    phases = [
        action.status.phase
        for request in world.objects.requests
        for action in step(world, request)
        if isinstance(action, WriteStatus)
    ]
    # The first request ends last, so that the second one can still see its pairing.
    assert phases == (["Open", "Paired"] if is_paired else ["Paired", "Failed"])
