"""The player number and the paths of each pad in a request, also in a user namespace."""

import json
from dataclasses import replace

import pytest
from bluetooth_operator.act.kubelet import prepare as kubelet_calls
from bluetooth_operator.claims.parameters import Lights, Parameters
from bluetooth_operator.claims.prepared import prepared_controllers
from bluetooth_operator.plan.claims.resource_slice import devices as published
from bluetooth_operator.plan.controllers import descriptions
from bluezclient import Address
from draplugin import Allocation, Claim, ClaimRef, OpaqueConfig, PreparedClaim
from draplugin.api import ResourceClaim
from draplugin.api import _codec as codec
from uinputrelay import Observed, PeripheralState

from .conftest import mirror
from .test_peripherals import status_of
from .wiring import controller_handler

DRIVER, REF = "bluetooth.liken.sh", ClaimRef("games", "pad", "c1")
LOW, HIGH = Address("A0:AB:51:33:B7:12"), Address("A0:AB:51:33:B7:13")
NAMED = {"discovery": ["names"], "lights": {"player": 1}}


def home(build, on, **more):
    """Two pads, of which one is on."""
    pads = [
        build.pad(address=it, path=f"/org/bluez/hci0/{it}", connected=it == on)
        for it in (LOW, HIGH)
    ]
    bonds = [replace(build.stored(), device=address) for address in (LOW, HIGH)]
    mirrors = {LOW: mirror(number=7, joystick=1), HIGH: mirror(number=8, joystick=2)}
    relay = Observed(tuple(PeripheralState(it.colons, (node,)) for it, node in mirrors.items()))
    world = build.world(cluster=build.cluster(bonds=bonds), relay=relay, **more)
    return replace(world, bluez=replace(world.bluez, devices={pad.path: pad for pad in pads}))


async def prepare(world, parameters, *addresses, counts=(4, 3, 2, 1)):
    alternatives = [{"name": f"n{n}", "deviceClassName": "c", "count": n} for n in counts]
    spec = {"devices": {"requests": [{"name": "pad", "firstAvailable": alternatives}]}}
    request = f"pad/n{len(addresses)}"
    claim = Claim(
        *("games", "pad", "c1"),
        tuple(Allocation(request, DRIVER, "node-1", address.dashes) for address in addresses),
        (OpaqueConfig("FromClaim", DRIVER, parameters),),
        resource_claim=codec.decode(ResourceClaim, {"spec": spec})[0],
    )
    devices = tuple(await controller_handler(lambda: world).prepare(claim))
    return devices, tuple(prepared_controllers([PreparedClaim(REF, devices)]))


def players(records):
    return {each.address: (each.folder, each.parameters.lights.player) for each in records}


@pytest.mark.parametrize(("order", "first"), [(None, LOW), ("address", LOW), ("connected", HIGH)])
async def test_only_with_the_parameter_the_pad_that_is_on_is_player_1(build, order, first):
    parameters = NAMED | ({"order": order} if order else {})
    devices, records = await prepare(home(build, on=HIGH), parameters, LOW, HIGH)
    assert players(records) == {first: ("pad-1", 1), ({LOW, HIGH} - {first}).pop(): ("pad-2", 2)}
    paths = "/dev/input/by-request/pad-1/joystick:/dev/input/by-request/pad-2/joystick"
    assert [device.env for device in devices] == [
        {"SDL_JOYSTICK_DEVICE": paths} if order else {}
    ] * 2


async def test_with_js0_the_first_player_is_js0_whatever_its_number_on_the_node(build):
    parameters = {"discovery": ["js0"], "order": "connected"}
    devices, records = await prepare(home(build, on=HIGH), parameters, LOW, HIGH)
    files = {
        node.path: (device.device, node.host_path)
        for device in devices
        for node in device.device_nodes
        if "/js" in node.path
    }
    assert files == {
        "/dev/input/js0": (HIGH.dashes, "/dev/input/js2"),
        "/dev/input/js1": (LOW.dashes, "/dev/input/js1"),
    }
    assert {record.address: record.js_number for record in records} == {HIGH: 0, LOW: 1}


async def test_a_claim_on_one_pad_spends_no_time_on_the_other_pads(build, monkeypatch):
    classified = []
    monkeypatch.setattr(descriptions, "detected_kind", lambda nodes, _: classified.append(nodes))
    monkeypatch.setattr(kubelet_calls, "_places", lambda *_: pytest.fail("the pads were ranked"))
    await prepare(home(build, on=HIGH), NAMED, HIGH)
    assert len(classified) == 1


def both_on(build, dates):
    """`dates` has the creation and the last pairing of the Peripherals of LOW and HIGH, as years."""
    peripherals = []
    for address, (created, paired) in zip((LOW, HIGH), dates, strict=True):
        item = build.peripheral_object()
        item["metadata"] |= {"name": address.dashes}
        item["metadata"] |= {"creationTimestamp": f"{created}-01-01T00:00:00Z"}
        item["status"] = {"pairedAt": f"{paired}-01-01T00:00:00Z"} if paired else {}
        peripherals.append(item)
    world = home(build, on=LOW)
    pads = {path: replace(pad, connected=True) for path, pad in world.bluez.devices.items()}
    cluster = build.cluster(bonds=world.objects.bonds.values(), peripherals=peripherals)
    return replace(world, cluster=cluster, bluez=replace(world.bluez, devices=pads))


FIRST_PLAYERS = {
    "a friend's pad with a lower address": ("paired", [(2026, 2026), (2020, 2020)], HIGH),
    "the owner's pad was paired again": ("paired", [(2025, 2025), (2020, 2026)], HIGH),
    "the owner's pad was imported later": ("paired", [(2020, 2020), (2026, None)], HIGH),
    "both were restored": ("paired", [(2026, None), (2025, None)], LOW),
    "the released order stays": ("connected", [(2026, 2026), (2020, 2020)], LOW),
}


@pytest.mark.parametrize(("order", "dates", "first"), FIRST_PLAYERS.values(), ids=FIRST_PLAYERS)
async def test_with_the_order_paired_the_oldest_pad_is_player_1(build, order, dates, first):
    _, records = await prepare(both_on(build, dates), NAMED | {"order": order}, LOW, HIGH)
    assert players(records)[first] == ("pad-1", 1)
    assert [each.address for each in records if each.player == 1] == [first]


def test_after_a_restore_the_secrets_decide_which_pad_is_the_oldest(build):
    world = both_on(build, [(2026, None), (2026, None)])
    years = {LOW: 2025, HIGH: 2020}
    bonds = {
        address: replace(bond, first_paired_at=f"{years[address]}-01-01T00:00:00Z")
        for address, bond in world.objects.bonds.items()
    }
    restored = replace(world, cluster=replace(world.objects, bonds=bonds))
    assert published(restored)[0].name == HIGH.dashes


def test_a_game_for_one_player_gets_the_oldest_pad_that_is_on(build):
    assert published(both_on(build, [(2026, 2026), (2020, 2020)]))[0].name == HIGH.dashes


async def test_with_the_order_paired_a_pad_that_is_off_comes_last(build):
    (first, _), records = await prepare(home(build, HIGH), NAMED | {"order": "paired"}, LOW, HIGH)
    assert players(records)[HIGH] == ("pad-1", 1)
    assert json.loads(first.annotations["parameters"])["order"] == "paired"


@pytest.mark.parametrize(
    ("shown", "place", "player"),
    [(None, None, None), (3, None, 3), (None, 1, 2), (2, 1, 2), (3, 1, 3), (1, 4, 5), (4, 7, 8)],
)
def test_the_peripheral_has_the_player_number_even_beyond_the_four_lights(
    build, shown, place, player
):
    claimed = replace(build.claim(parameters=Parameters(lights=Lights(shown))), place=place)
    assert status_of(build.world(device=build.pad(), prepared=(claimed,))).player == player


@pytest.mark.parametrize(("counts", "folders"), [((4, 1), ["pad", "pad-1"]), ((1,), ["pad"])])
async def test_a_lone_pad_has_both_names_if_there_could_have_been_more(build, counts, folders):
    (device,), (record,) = await prepare(home(build, on=LOW), NAMED, LOW, counts=counts)
    assert [node.path.split("/")[4] for node in device.device_nodes[1:]] == folders
    assert [*filter(None, (record.folder, record.numbered_folder))] == folders


async def test_in_a_user_namespace_each_path_is_a_mount_and_the_record_is_the_same(build):
    asked = {"discovery": ["names", "joydev"]}
    (plain,), (usual,) = await prepare(home(build, on=LOW), asked, LOW)
    (device,), (record,) = await prepare(home(build, on=LOW), asked | {"hostUsers": False}, LOW)
    assert {mount.container_path: mount.host_path for mount in device.mounts} == {
        node.path: f"/dev/.udev/bluetooth.liken.sh/13:{node.minor}" for node in plain.device_nodes
    }
    assert [node.path for node in device.device_nodes] == ["/dev/char/13:71", "/dev/char/13:1"]
    assert record == replace(usual, parameters=replace(usual.parameters, host_users=False))
