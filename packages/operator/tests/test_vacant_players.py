"""What a claim records if it takes guests, and the silent players that it gets if it keeps room."""

import random
from dataclasses import replace
from unittest.mock import AsyncMock

import pytest
from bluetooth_operator import names
from bluetooth_operator.act.kubelet.prepare import RETRY_TIMEOUT
from bluetooth_operator.claims.entry import entry
from bluetooth_operator.claims.guests import (
    MAX_OPTIONS,
    GuestOption,
    guest_options,
    named_requests,
    unknown_requests,
)
from bluetooth_operator.claims.prepared import prepared_controllers
from bluetooth_operator.plan.claims.eviction_after_device_change import (
    claims_to_update,
    reason_to_evict,
)
from bluetooth_operator.plan.claims.player_numbers import player_of
from bluetooth_operator.plan.claims.relay_state import desired_state
from draplugin import Allocation, Claim, OpaqueConfig, PreparedClaim, Refused, Toleration
from draplugin.api import read
from uinputrelay import Observed, PeripheralState

from .conftest import mirror
from .test_player_groups import DUALSENSE, SWITCH_PRO
from .test_players import DRIVER, HIGH, LOW, REF, home
from .wiring import controller_handler

GUESTS = {f"{DRIVER}/guests": "pad"}
ROOM = GUESTS | {f"{DRIVER}/keep-room": "pad"}
GAME = {"discovery": ["names", "joydev"], "lights": {"player": 1}, "order": "switchedOn"}
SLEEP = {"key": f"{DRIVER}/disconnected", "operator": "Exists", "effect": "NoExecute"}


def claim(annotations, *pads, most=3, parameters=GAME, selector="true", admin=False, **devices):
    alternatives = [
        {"name": f"n{count}", "deviceClassName": "pads", "count": count}
        | {"selectors": [{"cel": {"expression": selector}}], "tolerations": [SLEEP]}
        for count in range(most, 0, -1)
    ]
    whole = {
        "apiVersion": "resource.k8s.io/v1",
        "kind": "ResourceClaim",
        "metadata": {"annotations": annotations},
        "spec": {"devices": {"requests": [{"name": "pad", "firstAvailable": alternatives}]}},
    }
    whole["spec"]["devices"] |= devices
    allocations = tuple(
        Allocation(f"pad/n{len(pads)}", DRIVER, "node-1", pad.dashes, admin_access=admin)
        for pad in pads
    )
    config = (OpaqueConfig("FromClaim", DRIVER, parameters),)
    return Claim("games", "pad", "c1", allocations, config, resource_claim=read(whole))


class Node:
    """HIGH is on. The relay follows the desired state, and numbers its mirrors as they appear."""

    def __init__(self, build, tmp_path, *, follows=True, last=20):
        self.world = home(build, on=HIGH)
        self.follows = follows
        self.last = last
        self.guests = set()
        self.mirrors = {HIGH.colons: self.new_mirror(), LOW.colons: self.new_mirror()}
        self.warn = AsyncMock()
        self.files = {}
        self.handler = controller_handler(
            self.observe, self.changed, tmp_path, self.warn, self.files.get
        )

    def new_mirror(self):
        self.last += 1
        return mirror(number=self.last, joystick=self.last % 32, device=f"boot/input{self.last}")

    def observe(self):
        states = (
            PeripheralState(address, (node,), guest=address in self.guests)
            for address, node in self.mirrors.items()
        )
        self.world = replace(
            self.world,
            now=self.world.now + 1,
            relay=Observed(tuple(states)),
            preparing=self.handler.preparing(),
        )
        return self.world

    def changed(self):
        if not self.follows:
            return
        world = self.observe()
        self.guests -= {pad.colons for begun in world.preparing for pad in begun.controllers}
        desired = desired_state(world)
        reserved = {number.minor for number in desired.reserved}
        before, self.mirrors = self.mirrors, {}
        for address in (peripheral.address for peripheral in desired.peripherals):
            node = before.get(address)
            if node is None or (node.reserved and node.minor not in reserved):
                node = self.new_mirror()
            self.mirrors[address] = replace(node, reserved=node.minor in reserved)

    async def prepare(self, asked):
        self.store(await self.handler.prepare(asked))
        return self.devices

    def store(self, devices):
        self.devices = self.files[REF.uid] = tuple(devices)
        records = tuple(prepared_controllers([PreparedClaim(REF, self.devices)]))
        self.world = replace(self.world, prepared=records)
        self.changed()
        self.observe()


@pytest.fixture
def node(build, tmp_path):
    return Node(build, tmp_path)


def paths(devices):
    return [node.path.removeprefix("/dev/input/") for it in devices for node in it.device_nodes]


@pytest.mark.parametrize(("most", "order"), [(1, "connected"), (3, "switchedOn")])
async def test_a_claim_that_takes_guests_records_what_the_scheduler_demands(node, most, order):
    await node.prepare(claim(GUESTS, HIGH, most=most, parameters=GAME | {"order": order}))
    (record,) = node.world.prepared
    assert record.guest_options == (GuestOption("pads", ("true",), (Toleration(**SLEEP),)),)
    assert (record.group, record.place, record.vacant) == ("pad/n1", 0, ())
    node.warn.assert_not_called()


NO_GUESTS = {
    "it does not ask": ({}, {}, None),
    "room alone": ({f"{DRIVER}/keep-room": "pad"}, {}, "names too"),
    "another request": ({f"{DRIVER}/guests": "pads"}, {}, "a request that the claim lacks"),
    "admin access": (ROOM, {"admin": True}, "admin access"),
    "a fixed order": (ROOM, {"parameters": GAME | {"order": "paired"}}, "order is not"),
    "connected, for several": (ROOM, {"parameters": GAME | {"order": "connected"}}, "order is not"),
    "constraints": (ROOM, {"constraints": [{"matchAttribute": "a/b"}]}, "has constraints"),
    "long selectors": (ROOM, {"selector": "true" + " " * MAX_OPTIONS}, "more than 16384"),
}


@pytest.mark.parametrize(("annotations", "more", "why"), NO_GUESTS.values(), ids=NO_GUESTS)
async def test_these_claims_get_neither_guests_nor_vacant_players(node, annotations, more, why):
    node.mirrors = {
        address: replace(it, rumble="admin" in more) for address, it in node.mirrors.items()
    }
    await node.prepare(claim(annotations, HIGH, **more))
    (record,) = node.world.prepared
    assert (record.guest_options, record.vacant) == ((), ())
    notes = [call.args[2] for call in node.warn.call_args_list]
    assert any(why in note for note in notes) if why else not notes


def test_no_guest_takes_the_player_of_a_gamepad_with_a_hidraw_device():
    asked = claim(ROOM, HIGH, parameters=GAME | {"discovery": ["hidraw"]})
    assert guest_options(asked, asked.allocations[0], [mirror()], "gamepad") == ()


async def test_a_claim_that_keeps_room_has_the_files_of_all_its_players(node):
    parameters = GAME | {"discovery": ["names", "joydev", "js0"]}
    (device,) = await node.prepare(claim(ROOM, HIGH, parameters=parameters))
    assert [path for path in paths([device]) if not path.endswith("/js")] == [
        *("event21", "js0", "by-request/pad/joystick", "by-request/pad-1/joystick"),
        *("event23", "js1", "by-request/pad-2/joystick"),
        *("event24", "js2", "by-request/pad-3/joystick"),
    ]
    folders = [path.split("/")[-2] for path in device.env["SDL_JOYSTICK_DEVICE"].split(":")]
    assert folders == ["pad", "pad-2", "pad-3"]
    assert reason_to_evict(node.world, HIGH) == ""
    assert list(claims_to_update(node.world)) == []


@pytest.mark.parametrize(
    ("pads", "most", "vacant"),
    [
        ((HIGH,), 1, []),
        ((HIGH, LOW), 2, []),
        ((HIGH, LOW), 5, [3, 4, 5]),
        ((HIGH,), 30, range(2, 9)),
    ],
)
async def test_the_vacant_players_follow_the_allocated_ones(node, pads, most, vacant):
    devices = await node.prepare(claim(ROOM, *pads, most=most))
    assert [player_of(node.world, player.address) for player in node.world.vacant] == list(vacant)
    assert len({device.env["SDL_JOYSTICK_DEVICE"] for device in devices}) == 1


async def test_a_restarted_operator_keeps_the_vacant_mirrors_and_their_numbers(node, tmp_path):
    await node.prepare(claim(ROOM, HIGH))
    node.handler = controller_handler(node.observe, node.changed, tmp_path)
    desired = desired_state(replace(node.observe(), relay=node.world.relay))
    second, third = (player.address.colons for player in node.world.vacant)
    assert desired.player_groups == ((HIGH.colons, second, third),)
    assert [it.lights.player for it in desired.peripherals if it.address == third] == [3]
    owners = {number.minor - 64: number.address for number in desired.reserved}
    assert owners == {21: HIGH.colons, 23: second, 24: third}


@pytest.mark.parametrize("text", ["[]", '{"x": {}}', '{"02-00-00-00-00-01": {"nodes": 1}}', "{"])
async def test_a_damaged_record_of_vacant_players_keeps_all_numbers_reserved(node, text):
    (device,) = await node.prepare(claim(ROOM, HIGH))
    node.store([replace(device, annotations={**device.annotations, "vacant": text})])
    assert {number.minor - 64 for number in desired_state(node.world).reserved} == {21, 23, 24}
    assert "cannot be read" in reason_to_evict(node.world, HIGH)


async def test_udev_lists_the_vacant_players_last_even_if_the_numbers_gain_a_digit(build, tmp_path):
    node = Node(build, tmp_path, last=96)
    await node.prepare(claim(ROOM, HIGH))
    players = (*node.world.prepared, *node.world.vacant)
    identities = [player.nodes[0].device for player in players]
    assert identities == ["boot/input101", "boot/input102", "boot/input103"]


async def test_a_vacant_mirror_that_was_created_again_evicts_the_pod_and_is_recorded(node):
    (device,) = await node.prepare(claim(ROOM, HIGH))
    second = node.world.vacant[0].address
    node.mirrors[second.colons] = node.new_mirror()
    assert "create the device files again" in reason_to_evict(node.observe(), HIGH)
    (update,) = claims_to_update(node.world)
    given, annotations = entry(
        update.claimed, update.input_kind, update.mirrors, dict(update.vacant_mirrors)
    )
    node.store([replace(device, device_nodes=given.device_nodes, annotations=annotations)])
    assert [path for path in paths(node.devices) if "event" in path] == [
        *("event21", "event25", "event24")
    ]
    assert {number.minor - 64 for number in desired_state(node.world).reserved} == {21, 23, 24, 25}
    assert list(claims_to_update(node.world)) == []
    assert reason_to_evict(node.world, HIGH)


@pytest.mark.parametrize(("first", "later"), [(ROOM, {}), (GUESTS, ROOM), ({}, ROOM)])
async def test_annotations_that_change_under_a_running_pod_have_no_effect(node, first, later):
    devices = await node.prepare(claim(first, HIGH))
    assert await node.prepare(claim(later, HIGH)) == devices


async def test_a_real_device_with_the_address_of_a_vacant_player_is_not_that_player(node, build):
    await node.prepare(claim(ROOM, HIGH))
    second, third = (player.address for player in node.world.vacant)
    stranger = build.pad(address=second, path=f"/org/bluez/hci0/{second}")
    devices = {**node.world.bluez.devices, stranger.path: stranger}
    bonds = [*node.world.objects.bonds.values(), replace(build.stored(), device=second)]
    bluez = replace(node.world.bluez, devices=devices)
    desired = desired_state(replace(node.world, bluez=bluez, cluster=build.cluster(bonds=bonds)))
    (listed,) = (it for it in desired.peripherals if it.address == second.colons)
    assert {it.types for it in listed.nodes} == {frozenset()}, "the relay forwards nothing of it"
    assert desired.player_groups == ((HIGH.colons, third.colons),)


async def test_the_vacant_mirrors_end_with_their_claim(node):
    await node.prepare(claim(ROOM, HIGH))
    await node.handler.unprepare(REF)
    node.store([])
    assert set(node.mirrors) == {HIGH.colons, LOW.colons}


class SlowNode(Node):
    """The relay destroys a mirror at once, but creates one only at each call of `create_one`."""

    def changed(self):
        desired = {it.address for it in desired_state(self.observe()).peripherals}
        self.mirrors = {address: it for address, it in self.mirrors.items() if address in desired}

    def create_one(self):
        desired = (it.address for it in desired_state(self.observe()).peripherals)
        missing = next(address for address in desired if address not in self.mirrors)
        self.mirrors[missing] = self.new_mirror()


@pytest.fixture
async def slow(build, tmp_path):
    """A slow node whose first attempt to prepare a claim with two vacant players has timed out."""
    node = SlowNode(build, tmp_path)
    with pytest.raises(Refused, match="vacant players"):
        await node.prepare(claim(ROOM, HIGH))
    node.create_one()
    return node


async def test_a_slow_node_keeps_the_vacant_mirrors_of_earlier_attempts(slow, monkeypatch):
    slow.world = replace(slow.world, now=slow.world.now + 90)  # until the kubelet asks again
    with pytest.raises(Refused, match="vacant players"):
        await slow.prepare(claim(ROOM, HIGH))
    with monkeypatch.context() as busy:
        busy.setattr(slow.handler, "_observe", lambda: replace(slow.observe(), relay=None))
        with pytest.raises(Refused, match="does not answer"):
            await slow.prepare(claim(ROOM, HIGH))
    slow.create_one()
    devices = await slow.prepare(claim(ROOM, HIGH))
    events = [path for path in paths(devices) if "event" in path]
    assert events == ["event21", "event23", "event24"]


@pytest.mark.parametrize("end", ["unprepared", "invalid", "no more room", "forgotten"])
async def test_the_vacant_mirrors_of_a_failed_attempt_do_not_stay_forever(slow, end):
    if end == "unprepared":
        await slow.handler.unprepare(REF)
    elif end == "invalid":
        with pytest.raises(Refused, match="none of these classes"):
            await slow.prepare(claim(ROOM, HIGH, parameters=GAME | {"inputs": ["tablet"]}))
    elif end == "no more room":
        await slow.prepare(claim(GUESTS, HIGH))
    else:
        slow.world = replace(slow.world, now=slow.world.now + RETRY_TIMEOUT)
        await slow.handler.prepare(replace(claim({}, HIGH), uid="c2"))
    assert slow.observe().vacant == ()


@pytest.mark.parametrize("follows", [True, False])
async def test_a_pod_gets_a_guest_only_after_the_relay_has_ended_the_loan(node, follows):
    await node.prepare(claim(GUESTS, HIGH))
    node.guests.add(LOW.colons)
    node.follows = follows
    preparing = node.handler.prepare(replace(claim({}, LOW), uid="c2"))
    if follows:
        assert len(await preparing) == 1
    else:
        with pytest.raises(Refused, match="was a guest"):
            await preparing


async def test_a_vacant_player_has_analog_triggers_even_if_a_switch_pro_is_player_1(node):
    for address, model in ((HIGH, SWITCH_PRO), (LOW, DUALSENSE)):
        node.mirrors[address.colons] = replace(
            node.mirrors[address.colons], snapshot=model.snapshot
        )
    await node.prepare(claim(ROOM, HIGH, LOW))
    assert [player.model for player in node.world.vacant] == [LOW]


def test_any_annotation_names_each_request_at_most_once():
    chance = random.Random(seed := random.getrandbits(32))
    print("seed", seed)
    pieces = ["pad", "pad,", ",", " ", "\n", "pad/n1", "é", "\0", "pad," * 65_000]
    for _ in range(30):
        text = "".join(chance.choices(pieces, k=3))
        asking = claim({names.GUESTS_ANNOTATION: text, names.KEEP_ROOM_ANNOTATION: text})
        named = named_requests(asking, names.GUESTS_ANNOTATION)
        assert len(named) == len(set(named))
        assert len(list(unknown_requests(asking))) == (named not in ([], ["pad"]))
