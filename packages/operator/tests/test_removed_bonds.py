"""A bond that another client of bluetoothd has removed is loaded again, if that disturbs nobody."""

from dataclasses import replace
from unittest.mock import AsyncMock

import pytest
from bluetooth_operator.act.bluez.storage import BondStorage
from bluetooth_operator.kinds.bond_secret import StoredBond
from bluetooth_operator.plan.actions import LoadBonds
from bluetooth_operator.plan.controllers.controller import controllers
from bluetooth_operator.plan.peripherals import conditions_of
from bluetooth_operator.plan.plan import plan
from bluetooth_operator.world import BondLoads
from bluezclient import Address, Reason

from .conftest import INFO, NOW, PAD, RADIO

KEY = b"\n[LinkKey]\nKey=" + b"11" * 16 + b"\nType=4\nPINLength=0\n"
SENSOR = b"[General]\nName=Thermometer\nServices=0000181a-0000-1000-8000-00805f9b34fb;"
OTHER = Address("A0:AB:51:33:B7:13")
DAY = 86_400


def removed(build, ago=60, info=INFO, deleting=False, loads=None, **changes):
    """Return a World in which bluetoothd lost the pad's bond this many seconds ago."""
    cluster = build.cluster(
        bonds=[build.stored(files={"info": info + KEY})],
        peripherals=[build.peripheral_object(deleting=deleting)],
    )
    return build.world(
        cluster=cluster,
        reason=Reason.BOND_REMOVED,
        since=NOW - ago,
        loads={(RADIO, PAD): loads} if loads else {},
        **changes,
    )


def is_loaded(world):
    loads = (action for action in plan(world).actions if isinstance(action, LoadBonds))
    return any(bond.device == PAD for action in loads for bond in action.bonds)


CASES = {
    "after a minute": ({}, True),
    "at once": ({"ago": 59}, False),
    "a sensor": ({"info": SENSOR}, False),
    "a user unpairs it": ({"deleting": True}, False),
    "the API server is away": ({"api_reachable": False}, False),
    "the second time, too early": ({"ago": 599, "loads": BondLoads(1, NOW - 700)}, False),
    "the second time": ({"ago": 600, "loads": BondLoads(1, NOW - 700)}, True),
    "the third time, too early": ({"ago": 3599, "loads": BondLoads(2, NOW - 3700)}, False),
    "the third time": ({"ago": 3600, "loads": BondLoads(2, NOW - 3700)}, True),
    "the fourth time": ({"ago": 9 * DAY, "loads": BondLoads(3, NOW - 9 * DAY - 1)}, False),
    "the fourth time, after a quiet day": ({"loads": BondLoads(3, NOW - 2 * DAY)}, True),
}


@pytest.mark.parametrize(("facts", "expected"), CASES.values(), ids=CASES)
def test_when_a_removed_bond_is_loaded_again(build, facts, expected):
    assert is_loaded(removed(build, **facts)) is expected


def test_an_open_pairing_window_is_waited_for(build):
    assert not is_loaded(removed(build, windows=build.window()))


def test_the_plan_names_the_end_of_the_wait(build):
    assert plan(removed(build, ago=50)).next_deadline == NOW + 10


@pytest.mark.parametrize(
    ("other", "expected"),
    [
        ("unused", True),
        ("player", False),
        ("shared", False),
        ("sensor", False),
        ("unpaired", False),
    ],
)
def test_which_connected_devices_keep_it_waiting(build, other, expected):
    world = removed(build)
    device = build.pad(address=OTHER, path="/other", bonded=other != "unpaired")
    world = replace(world, bluez=replace(world.bluez, devices={device.path: device}))
    if other != "unpaired":
        bond = StoredBond(RADIO, OTHER, {"info": (SENSOR if other == "sensor" else INFO) + KEY})
        known = world.objects.peripherals[PAD]
        spec = replace(known.spec, shared_with_node=other == "shared")
        cluster = replace(
            world.objects,
            bonds={**world.objects.bonds, OTHER: bond},
            peripherals={PAD: known, OTHER: replace(known, address=OTHER, spec=spec)},
        )
        claims = (replace(build.claim(), address=OTHER),) if other == "player" else ()
        files = {(RADIO, OTHER): bond.files}
        world = replace(world, cluster=cluster, prepared=claims, bond_files=files)
    assert is_loaded(world) is expected


@pytest.mark.parametrize(
    ("facts", "words"),
    [
        ({"ago": 1}, "loads the bond again after a wait"),
        ({"loads": BondLoads(3, NOW - 99)}, "keeps removing the device"),
        ({"info": SENSOR}, "Restart the operator's pod to restore the bond, or pair"),
    ],
)
def test_the_peripheral_says_what_will_happen(build, facts, words):
    world = removed(build, **facts)
    ready = conditions_of(world, world.objects.peripherals[PAD], controllers(world)[0])[0]
    assert (ready.reason, words in ready.message) == ("BondMissing", True), ready.message


async def test_loads_are_counted_until_a_bond_has_stayed_for_a_day(build, tmp_path, monkeypatch):
    storage = BondStorage(tmp_path, AsyncMock(state=build.world().bluez))
    counts = []
    for now in (NOW, NOW + 60, NOW + 600, NOW + 2 * DAY):
        monkeypatch.setattr("time.time", lambda now=now: now)
        await storage.load([build.stored(files={"info": INFO + KEY})])
        counts.append(storage.loads[RADIO, PAD].count)
    assert counts == [1, 2, 3, 1]
