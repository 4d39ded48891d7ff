"""The operator beside a computer's own bluetoothd, and beside programs that scan."""

import os
from dataclasses import replace
from types import SimpleNamespace

import pytest
from bluetooth_operator.bonds.cache import prune
from bluetooth_operator.bonds.preexisting_bonds import FILE, found_bonds
from bluetooth_operator.kinds.ledger import Ledger, StoredPairing
from bluetooth_operator.observe.adverts import without_adverts
from bluetooth_operator.plan.actions import Disconnect, Reset, SetBlocked
from bluetooth_operator.plan.keys.host_bonds import host_bonds
from bluetooth_operator.plan.plan import plan
from bluetooth_operator.world import LeFaults
from bluezclient import Address

from .test_ownership import OTHER, PAD, RADIO, world_with

KEY = RADIO, PAD


def add_bond(root, radio, device):
    (root / radio / device).mkdir(parents=True)
    (root / radio / device / "info").touch()


def test_only_the_bonds_of_the_first_start_are_found_even_on_unplugged_radios(tmp_path):
    loaded, later = Address("11:11:11:11:11:11"), "22:22:22:22:22:22"
    add_bond(tmp_path, f"static-{RADIO}", PAD.colons)
    assert found_bonds(tmp_path, [(RADIO, loaded)]) == {KEY, (RADIO, loaded)}
    add_bond(tmp_path, RADIO.colons, later)
    assert found_bonds(tmp_path, [(RADIO, Address(later))]) == {KEY, (RADIO, loaded)}


@pytest.mark.parametrize(
    "text", ["", "[]", '{"format": "99", "bonds": []}', '{"format": "2", "bonds": [["a"]]}']
)
def test_a_record_that_cannot_be_read_stays_and_blocks_no_keyboard(tmp_path, text):
    add_bond(tmp_path, RADIO.colons, PAD.colons)
    (tmp_path / FILE).write_text(text)
    assert (found_bonds(tmp_path), (tmp_path / FILE).read_text()) == ({KEY}, text)


def test_a_bond_that_was_found_is_left_alone_and_the_adapter_says_so(build):
    faults = LeFaults(stale_links=frozenset({KEY}), stalled_radios=frozenset({RADIO}))
    world = build.world(
        device=build.pad(connected=True),
        cluster=build.cluster(peripherals=[]),
        le_faults=faults,
    )

    def disturbances(decided):
        return {type(it) for it in decided.actions} & {SetBlocked, Disconnect, Reset}

    assert disturbances(plan(world)) == {SetBlocked, Disconnect, Reset}
    decided = plan(replace(world, found_bonds=frozenset({KEY})))
    assert disturbances(decided) == set()
    assert f"left alone: {PAD}" in repr(decided.actions)
    assert PAD.dashes not in [device.name for device in decided.devices]


@pytest.mark.parametrize(
    "facts", [{"secret": True}, {"peripheral": OTHER}, {"ledger": True}], ids=str
)
def test_a_bond_that_the_cluster_has_or_had_is_not_the_hosts(build, facts):
    ledger = Ledger({KEY: StoredPairing({})} if "ledger" in facts else {})
    assert not host_bonds(
        replace(world_with(build, facts), found_bonds=frozenset({KEY}), ledger=ledger)
    )


@pytest.mark.parametrize(
    ("before", "after", "is_listening", "wakes"),
    [
        ({"bonded": False, "paired": False}, {"name": "Lamp", "rssi": -40}, False, False),
        ({"bonded": False, "paired": False}, {"rssi": -40}, True, True),
        ({"bonded": False, "paired": False}, {"bonded": True}, False, True),
        ({}, {"rssi": -40}, False, False),
        ({}, {"connected": True}, False, True),
        ({}, {"bonded": False, "paired": False}, False, True),
    ],
)
def test_an_advertisement_wakes_the_loop_only_for_a_pairing_window(
    build, before, after, is_listening, wakes
):
    calls, device = [], build.pad(connected=False, **before)
    follow = without_adverts(lambda: calls.append(1), lambda: is_listening)
    for shown in (device, replace(device, **after)):
        follow(build.world(device=shown).bluez)
    assert len(calls) == 1 + wakes


@pytest.mark.parametrize(
    ("is_pod", "free", "left"), [(True, 4, {"bonded", "new"}), (True, 6, None), (False, 4, None)]
)
def test_the_names_of_strangers_do_not_fill_the_pods_volume(
    tmp_path, monkeypatch, is_pod, free, left
):
    add_bond(tmp_path, RADIO.colons, "bonded")
    (folder := tmp_path / RADIO.colons / "cache").mkdir()
    times = {"bonded": 0, "old": 0, "new": 900}
    for name, written in times.items():
        (folder / name).touch()
        os.utime(folder / name, (written, written))
    (tmp_path / ("restored" if is_pod else "other")).touch()
    monkeypatch.setattr(os, "statvfs", lambda _: SimpleNamespace(f_blocks=10, f_bfree=free))
    prune(tmp_path, now=1000)
    assert {path.name for path in folder.iterdir()} == (left or times.keys())
