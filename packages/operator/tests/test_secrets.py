"""When a bond Secret is written; a less complete bond never replaces a stored one."""

from __future__ import annotations

from typing import Any

import pytest
from bluetooth_operator.kinds.bond_secret import StoredBond, parse_secret, secret_manifest
from bluetooth_operator.kinds.json_conversion import MalformedObject
from bluetooth_operator.plan.controllers.controller import controllers
from bluetooth_operator.plan.storage import saving_to_secrets
from bluetooth_operator.plan.storage.saving_to_secrets import secrets
from bluezclient import Address

from .bond_worlds import ON_DISK, world_with

RADIO, OTHER_RADIO = Address("04:4A:69:66:92:27"), Address("04:4A:69:66:92:28")
PAD = Address("A0:AB:51:33:B7:12")


def bond(key: str = "0", **cache: bytes) -> dict[str, bytes]:
    """The files of a bond with this key; with `cache` also the pad's service records."""
    general = b"[General]\nSupportedTechnologies=BR/EDR;\n"
    return {"info": general + b"[LinkKey]\nKey=" + key.encode() * 32 + b"\n", **cache}


DEVICE_ID = b"[DeviceID]\nSource=2\n"
WHOLE = bond(cache=b"[ServiceRecords]\n0x00010001=35\n")


def saved(world: Any) -> list[StoredBond]:
    return [action.bond for action in secrets(world)]


def test_a_complete_bond_is_saved_byte_for_byte_with_the_input_nodes(build: Any) -> None:
    world = build.world(device=build.pad(), bond_files={(RADIO, PAD): WHOLE})
    assert saved(world) == [StoredBond(RADIO, PAD, WHOLE, (build.pad_node,))]


# What is stored, what is on disk, and the files that are written, if any.
ROWS: dict[str, tuple[dict[str, bytes] | None, dict[str, bytes] | None, Any]] = {
    "nothing on disk, nothing stored": (None, None, None),
    "the same is stored": (WHOLE, WHOLE, None),
    "the disk is not complete yet": (WHOLE, None, None),
    "the cache file has appeared": (bond(), WHOLE, WHOLE),
    "the cache file is lost from the disk": (WHOLE, bond(), None),
    "the cache file is lost, and the device id is new": (
        WHOLE,
        {"info": bond()["info"] + DEVICE_ID},
        {**WHOLE, "info": bond()["info"] + DEVICE_ID},
    ),
    "a new pairing replaces everything": (WHOLE, bond("1"), bond("1")),
    "a directory without a key replaces nothing": (WHOLE, {"info": b"[General]\n"}, None),
}


@pytest.mark.parametrize(("stored", "on_disk", "written"), ROWS.values(), ids=ROWS)
def test_what_is_written(build: Any, stored: Any, on_disk: Any, written: Any) -> None:
    bonds = [build.stored(build.pad_node, files=stored)] if stored else []
    world = build.world(
        device=build.pad(),
        bond_files={(RADIO, PAD): on_disk} if on_disk else {},
        cluster=build.cluster(bonds=bonds),
    )
    assert [found.files for found in saved(world)] == ([written] if written else [])


def test_files_without_a_bond_in_bluetoothd_do_not_replace_the_secret(build: Any) -> None:
    world = build.world(
        device=build.pad(bonded=False),
        bond_files={(RADIO, PAD): bond("1")},
        cluster=build.cluster(bonds=[build.stored(build.pad_node, files=WHOLE)]),
    )
    assert saved(world) == []


def test_an_input_node_seen_for_the_first_time_is_added_to_the_stored_bond(build: Any) -> None:
    cluster = build.cluster(bonds=[build.stored(files=WHOLE)])
    world = build.world(device=build.pad(), cluster=cluster)
    assert saved(world) == [build.stored(build.pad_node, files=WHOLE)]


def test_a_device_that_is_paired_again_on_another_radio_replaces_its_secret(build: Any) -> None:
    radio = build.radio(path="/org/bluez/hci1", address=OTHER_RADIO)
    device = build.pad(path="/org/bluez/hci1/dev_X", adapter_address=OTHER_RADIO)
    request = build.request_object(
        PAD.colons,
        OTHER_RADIO.dashes,
        phase="Open",
        windowClosesAt="2027-01-15T08:02:00Z",
    )
    world = build.world(
        device=device,
        adapter=radio,
        bond_files={(OTHER_RADIO, PAD): bond("1")},
        cluster=build.cluster(bonds=[build.stored(files=WHOLE, request="")], requests=[request]),
        windows=build.window(paired=PAD),
    )
    assert saved(world) == [
        StoredBond(OTHER_RADIO, PAD, bond("1"), (build.pad_node,), "games", "uid-pad", pairing=7)
    ]


def test_the_bond_of_a_deleted_peripheral_is_not_stored(build: Any) -> None:
    cluster = build.cluster(peripherals=[build.peripheral_object(deleting=True)])
    world = build.world(device=build.pad(), bond_files={(RADIO, PAD): WHOLE}, cluster=cluster)
    assert saved(world) == []


def test_a_secret_that_cannot_be_read_is_never_written(build: Any) -> None:
    cluster = build.cluster(bonds=[build.stored(files=WHOLE, problem="nodes.json: not JSON")])
    for on_disk in ({}, {(RADIO, PAD): WHOLE}, {(RADIO, PAD): bond("1")}):
        assert saved(build.world(device=build.pad(), cluster=cluster, bond_files=on_disk)) == []


def test_new_keys_without_a_request_keep_the_owner(build: Any) -> None:
    """The request was deleted before it was Paired. Another namespace could take the device."""
    world = build.world(
        device=build.pad(),
        bond_files={(RADIO, PAD): bond("1")},
        cluster=build.cluster(bonds=[build.stored(files=WHOLE, namespace="media")]),
    )
    assert [(found.namespace, found.request) for found in saved(world)] == [("media", "")]


def test_snapshots_that_a_user_has_removed_from_a_secret_are_written_again(build: Any) -> None:
    cluster = build.cluster(bonds=[build.stored(files=WHOLE)])
    world = build.world(device=build.pad(), cluster=cluster, bond_files={(RADIO, PAD): WHOLE})
    assert saved(world) == [build.stored(build.pad_node, files=WHOLE)]


def test_keys_are_in_no_repr(build: Any) -> None:
    world = build.world(
        device=build.pad(),
        bond_files={(RADIO, PAD): bond("7")},
        cluster=build.cluster(bonds=[build.stored(files=bond("7"))]),
    )
    assert "7" * 32 not in repr(world) + repr(list(secrets(world)))


@pytest.mark.parametrize(("number", "read"), [(4, 4), (5, 5), (6, 0)])
def test_a_number_above_the_version_of_its_secret_is_from_another_cluster(build, number, read):
    secret = secret_manifest(build.stored(pairing=number), "system")
    secret["metadata"]["resourceVersion"] = "5"
    assert parse_secret(secret).pairing == read


def test_a_deleted_secret_gives_no_key(build):
    secret = build.secret()
    secret["metadata"]["deletionTimestamp"] = "2027-01-15T08:00:00Z"
    with pytest.raises(MalformedObject, match="it is deleted"):
        parse_secret(secret)


def test_a_secret_of_a_later_format_is_neither_used_nor_replaced(build):
    secret = build.secret()
    secret["metadata"]["annotations"] = {"bluetooth.liken.sh/format": "99"}
    bond = parse_secret(secret)
    assert (bond.files, bool(bond.problem), bool(bond.refusal)) == ({}, True, True)


def test_a_second_pairing_keeps_the_time_of_the_first_one(build):
    before = {"first_paired_at": "2020-01-01T00:00:00Z"}
    world = world_with(build, secret=before, pairing_record={}, peripheral=build.radio_address)
    (controller,) = controllers(world)
    bond = saving_to_secrets._bond(world, controller)
    assert (bond.files, bond.first_paired_at) == (ON_DISK, *before.values())
