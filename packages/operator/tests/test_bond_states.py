"""Which key wins, that of bluetoothd or that of the Secret: one row for each case."""

from dataclasses import replace

import pytest
from bluetooth_operator.kinds.ledger import digests
from bluetooth_operator.plan.controllers.controller import controllers
from bluetooth_operator.plan.keys.bond_states import BondState, bond_states
from bluetooth_operator.plan.keys.ownership import (
    foreign_bonds,
    is_first_to_approve,
    owned_bonds,
    paired_device,
)
from bluetooth_operator.plan.keys.pairing_records import pairing_record_of

from .bond_worlds import (
    A_THIRD,
    ANOTHER,
    ELSEWHERE,
    ON_DISK,
    OTHER_RADIO,
    PRIVATE,
    THEIRS,
    TICKET,
    world_with,
)
from .conftest import PAD, RADIO

UNREAD, STORED, NEWER, SUPERSEDED, REVOKED, DOUBTFUL, HELD, FOREIGN = BondState

CASES = {
    "the same key": ({"secret": {"files": ON_DISK}}, STORED),
    "the same key, stored for another radio": ({"secret": {"files": ON_DISK, **ELSEWHERE}}, FOREIGN),
    "another key of unknown age": ({"secret": {}}, DOUBTFUL),
    "only the Secret has changed": ({"secret": {}, "shared": (ON_DISK, 4)}, SUPERSEDED),
    "only the Secret has changed, without a later number": ({"secret": {}, "shared": (ON_DISK, 5)}, DOUBTFUL),
    "both have changed": ({"secret": {}, "shared": (A_THIRD, 4)}, SUPERSEDED),
    "only the disk has changed": ({"secret": {}, "shared": (ANOTHER, 5)}, NEWER),
    "the Secret is from an older backup": ({"secret": {}, "shared": (ON_DISK, 6)}, NEWER),
    "a later ticket": ({"secret": {}, "pairing_record": {}}, NEWER),
    "a ticket with the Secret's number": ({"secret": {}, "pairing_record": {"number": 5}}, DOUBTFUL),
    "an overtaken ticket, whatever was shared": ({"secret": {}, "pairing_record": {"number": 4}, "shared": (ANOTHER, 5)}, DOUBTFUL),
    "a ticket of another radio": ({"secret": {}, "pairing_record": {}, "ticket_for": (OTHER_RADIO, PAD)}, DOUBTFUL),
    "a ticket of another device": ({"secret": {}, "pairing_record": {}, "ticket_for": (RADIO, PRIVATE)}, DOUBTFUL),
    "a ticket that has made no new key": ({"secret": {}, "pairing_record": {"before": {PAD: digests(ON_DISK)}}}, DOUBTFUL),
    "a ticket that has replaced a key": ({"secret": {}, "pairing_record": {"before": {PAD: digests(ANOTHER)}}}, NEWER),
    "it moves here within its namespace": ({"secret": ELSEWHERE, "pairing_record": {}}, NEWER),
    "it moves here without an owner": ({"secret": ELSEWHERE | {"namespace": ""}, "pairing_record": {}}, NEWER),
    "another namespace takes it from another radio": ({"secret": ELSEWHERE | THEIRS, "pairing_record": {}}, DOUBTFUL),
    "another namespace has overwritten its only key": ({"secret": THEIRS, "pairing_record": {}}, NEWER),
    "it has moved away": ({"secret": ELSEWHERE, "shared": (ON_DISK, 4), "peripheral": RADIO}, SUPERSEDED),
    "only its Secret was deleted": ({"peripheral": RADIO, "shared": (ON_DISK, 4)}, NEWER),
    "its Peripheral is on another radio": ({"peripheral": OTHER_RADIO}, FOREIGN),
    "it was unpaired": ({"shared": (ON_DISK, 4)}, REVOKED),
    "nobody knows it": ({}, FOREIGN),
    "a first pairing": ({"pairing_record": {}, "request": {}}, NEWER),
    "its request was deleted": ({"pairing_record": {}}, DOUBTFUL),
    "its request has ended": ({"pairing_record": {}, "request": {"phase": "Expired"}}, DOUBTFUL),
    "it was unpaired while it was paired again": ({"pairing_record": {"had_secret": True}, "request": {}}, REVOKED),
    "a ticket, and a Peripheral on another radio": ({"pairing_record": {"had_secret": True}, "peripheral": OTHER_RADIO}, NEWER),
    "a ticket, and objects that are not read yet": ({"pairing_record": {"had_secret": True}, "unread": True}, NEWER),
    "an overtaken ticket of a known request": ({"secret": {}, "pairing_record": {"number": 4}, "request": {}}, SUPERSEDED),
    "a later ticket, and a Secret that has changed since": ({"secret": {}, "pairing_record": {"over": 3}, "request": {}}, NEWER),
    "the same, but its request may be from a lost history": ({"secret": {}, "pairing_record": {"over": 3}}, DOUBTFUL),
    "it was unpaired before its second key was saved": ({"pairing_record": {"had_secret": True}, "shared": (ANOTHER, 5)}, REVOKED),
    "it was unpaired, and a first pairing has followed": ({"pairing_record": {}, "shared": (ANOTHER, 5)}, DOUBTFUL),
    "a watch is late": ({"shared": (ON_DISK, 4), "unread": True}, UNREAD),
    "a stranger whose objects are being read": ({"unread": True}, FOREIGN),
    "first paired after the snapshot": ({"shared": (ON_DISK, 4), "receipts": []}, DOUBTFUL),
    "paired again after the snapshot": ({"secret": {}, "shared": (ON_DISK, 6), "receipts": [ANOTHER]}, NEWER),
    "a key from before the restore, and one from after it": ({"secret": {}, "shared": (ON_DISK, 6), "receipts": []}, DOUBTFUL),
    "the same with a lower number": ({"secret": {}, "shared": (ON_DISK, 4), "receipts": []}, DOUBTFUL),
    "moved here after the snapshot": ({"secret": ELSEWHERE, "shared": (ON_DISK, 6), "receipts": []}, DOUBTFUL),
    "an older backup has it on another radio": ({"secret": ELSEWHERE, "shared": (ON_DISK, 6)}, DOUBTFUL),
    "held": ({"shared": (ON_DISK, 4), "receipts": [], "held": True}, HELD),
    "held, and a tool creates its Peripheral": ({"shared": (ON_DISK, 4), "peripheral": RADIO, "held": True}, HELD),
    "held and adopted": ({"secret": {"files": ON_DISK}, "held": "discarded"}, STORED),
    "held and discarded": ({"shared": (ON_DISK, 4), "receipts": [], "held": "discarded"}, REVOKED),
    **{
        f"a ticket for its private address, and {name}": ({"pairing_record": {}, "ticket_for": (RADIO, PRIVATE), "request": {}} | facts, NEWER)
        for name, facts in {
            "a running pairing": {"window": {"bonding": PAD}},
            "a finished pairing": {"window": {"paired": PAD}},
            "a status from before a restart": {"request": {"peripheral": PAD.dashes}},
        }.items()
    },
}  # fmt: skip


@pytest.mark.parametrize(("facts", "expected"), CASES.values(), ids=CASES)
def test_the_state_of_a_bond(build, facts, expected):
    assert bond_states(world_with(build, **facts)) == {(RADIO, PAD): expected}


def test_the_bonds_of_a_radio_that_is_not_served_have_no_state(build):
    world = world_with(build, shared=(ON_DISK, 4))
    assert bond_states(replace(world, cluster=replace(world.cluster, radios=frozenset()))) == {}


def test_of_two_tickets_for_one_bond_the_later_counts(build):
    world = world_with(build, pairing_record={}, request={"peripheral": PAD.dashes})
    later = replace(TICKET, number=8)
    assert (
        pairing_record_of(
            replace(world, ledger=world.ledger.with_pairing_record((RADIO, PRIVATE), later)),
            (RADIO, PAD),
        )
        == later
    )


def on_two_radios(build, world, **facts):
    """bluetoothd also has the pad on a second radio."""
    second = build.radio(path="/org/bluez/hci1", address=OTHER_RADIO)
    path = f"{second.path}/{PAD.path_segment}"
    device = build.pad(path=path, adapter=second.path, adapter_address=OTHER_RADIO, **facts)
    adapters, devices = (
        {**world.bluez.adapters, second.path: second},
        {**world.bluez.devices, path: device},
    )
    return replace(world, bluez=replace(world.bluez, adapters=adapters, devices=devices))


@pytest.mark.parametrize(("number", "owner"), [(6, RADIO), (8, OTHER_RADIO)])
def test_of_two_new_bonds_of_one_device_the_later_is_kept(build, number, owner):
    world = on_two_radios(build, world_with(build, secret={}, pairing_record={}))
    ledger = world.ledger.with_pairing_record((OTHER_RADIO, PAD), replace(TICKET, number=number))
    assert owned_bonds(replace(world, ledger=ledger)) == {PAD: owner}


@pytest.mark.parametrize("bonded", [True, False])
def test_a_bond_is_foreign_only_on_the_radio_that_does_not_own_it(build, bonded):
    world = on_two_radios(build, world_with(build, secret={"files": ON_DISK}), bonded=bonded)
    assert foreign_bonds(world, RADIO) == ()
    assert [it.adapter_address for it in foreign_bonds(world, OTHER_RADIO)] == [
        OTHER_RADIO
    ] * bonded
    assert [(it.adapter, it.device.adapter_address) for it in controllers(world)] == [
        (RADIO, RADIO)
    ]


def test_a_stranger_never_stands_in_for_a_stored_controller(build):
    stranger = build.pad(address=PRIVATE, path=f"/org/bluez/hci0/{PRIVATE.path_segment}")
    world = build.world(device=stranger, cluster=build.cluster(bonds=[build.stored()]))
    assert [(it.address, it.device) for it in controllers(world)] == [(PAD, None)]


@pytest.mark.parametrize(
    ("facts", "is_paired"),
    [
        ({"pairing_record": {}}, True),
        ({"secret": {"files": ON_DISK}}, True),
        ({"secret": {"files": ON_DISK}, "request": {"phase": "Expired"}}, False),
        ({"secret": {"files": ON_DISK, "request": "uid-earlier"}}, False),
        ({"secret": {}, "pairing_record": {"request": "uid-earlier"}}, False),
        ({"secret": {}, "pairing_record": {"number": 4}}, False),
        ({"secret": THEIRS, "pairing_record": {}}, False),
    ],
)
def test_a_request_has_paired_only_with_its_own_valid_key(build, facts, is_paired):
    world = world_with(build, **{"request": {}} | facts)
    assert paired_device(world, *world.objects.requests) == (PAD if is_paired else None)


@pytest.mark.parametrize(
    ("other", "is_first"),
    [
        ({}, False),
        ({"at": "2027-01-15T07:59:40Z"}, True),
        ({"phase": "Expired"}, True),
        ({"device": PRIVATE.colons}, True),
        ({"adapter": OTHER_RADIO.dashes}, True),
    ],
)
def test_only_an_earlier_open_approval_of_the_same_device_goes_first(build, other, is_first):
    def approved(name, at="2027-01-15T07:59:20Z", **facts):
        facts = {"device": PAD.colons, "phase": "Open"} | facts
        return build.request_object(name=name, conditions=build.recorded_approval(at), **facts)

    requests = [approved("pad", "2027-01-15T07:59:30Z"), approved("other", **other)]
    world = build.world(cluster=build.cluster(requests=requests))
    (own,) = (it for it in world.objects.requests if it.metadata.name == "pad")
    assert is_first_to_approve(world, own) is is_first
