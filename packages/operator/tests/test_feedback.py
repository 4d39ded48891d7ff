"""Claims with rumble and lights: what the relay is asked for, and what the user is told."""

import asyncio
from dataclasses import replace

import pytest
import uinputrelay
from bluetooth_operator.claims.parameters import AxisFilter, Lights, Parameters
from bluetooth_operator.plan.claims.relay_state import desired_state
from bluetooth_operator.plan.claims.resource_slice import devices
from draplugin import Refused

from .conftest import PAD_NODE, REMOTE_NODE, mirror
from .test_kubelet import PAD, claim
from .wiring import controller_handler

WITH_MOTORS = replace(PAD_NODE, types={**PAD_NODE.types, 0x15: (0x50,)})
PLAIN = mirror(WITH_MOTORS, can_rumble=True)
RUMBLING = mirror(WITH_MOTORS, 8, can_rumble=True, rumble=True)
RUMBLE = {"feedback": ["rumble"]}


class Node:
    """A handler whose relay reports `mirrors`. With `follows`, it replaces them as desired."""

    def __init__(self, build, *mirrors, follows=False, prepared=()):
        self.build, self.mirrors, self.follows, self.prepared = build, mirrors, follows, prepared
        self.now, self.events = build.now, []
        self.handler = controller_handler(self.observe, self.changed, warn=self.warn)

    def observe(self):
        self.now += 1
        world = self.build.world(
            device=self.build.pad(),
            relay=self.build.observed(*self.mirrors),
            prepared=self.prepared,
            preparing=self.handler.preparing(),
        )
        return self.build.at(world, self.now)

    def desired(self):
        return desired_state(self.observe()).peripherals[0]

    def changed(self):
        if self.follows:
            self.mirrors = (RUMBLING if self.desired().rumble else PLAIN,)

    async def warn(self, ref, reason, note):
        self.events.append(note)


def as_admin(asking):
    allocations = tuple(replace(each, admin_access=True) for each in asking.allocations)
    return replace(asking, uid="admin", allocations=allocations)


async def test_prepare_waits_for_the_mirror_with_rumble_which_stays_desired_until_the_end(build):
    node, asking = Node(build, PLAIN, follows=True), claim(PAD, RUMBLE)
    (device,) = await node.handler.prepare(asking)
    assert [(each.minor, each.permissions) for each in device.device_nodes] == [(72, "rw")]
    assert (node.desired().rumble, node.events) == (True, [])
    await node.handler.unprepare(asking.ref)
    assert not node.desired().rumble


@pytest.mark.parametrize(("present", "parameters"), [(PLAIN, RUMBLE), (RUMBLING, {})])
async def test_a_claim_is_refused_until_the_relay_has_replaced_the_mirror(
    build, present, parameters
):
    node = Node(build, present)
    with pytest.raises(Refused, match="has not replaced the device files for rumble"):
        await node.handler.prepare(claim(PAD, parameters))
    assert not node.desired().rumble


async def test_a_claim_that_is_refused_anyway_does_not_have_the_mirror_replaced(build):
    node = Node(build, PLAIN)
    seen = []
    node.handler._changed = lambda: seen.extend(node.handler.preparing())
    with pytest.raises(Refused, match="has none of these classes"):
        await node.handler.prepare(claim(PAD, {**RUMBLE, "inputs": ["tablet"]}))
    assert not any(begun.rumble for begun in seen)


async def test_the_mirror_of_a_claim_without_a_record_yet_is_not_replaced(build):
    node = Node(build, PLAIN, follows=True)
    await node.handler.prepare(claim())
    watching = asyncio.create_task(node.handler.prepare(as_admin(claim())))
    await asyncio.sleep(0)
    assert not node.desired().rumble
    node.follows, node.prepared = False, (build.claim(nodes=[PLAIN]),)
    assert [each.minor for each in (await watching)[0].device_nodes] == [71]
    assert not node.desired().rumble


@pytest.mark.parametrize("rumbles", [True, False])
async def test_a_game_after_a_watcher_can_write_and_has_motors_only_if_it_asks(build, rumbles):
    node = Node(build, PLAIN, follows=True)
    (watched,) = await node.handler.prepare(as_admin(claim()))
    assert [(each.minor, each.permissions) for each in watched.device_nodes] == [(72, "r")]
    node.follows, node.prepared = False, (build.claim("admin", nodes=[RUMBLING]),)
    assert not node.desired().rumble

    (played,) = await node.handler.prepare(claim(PAD, RUMBLE if rumbles else {}))
    assert [(each.minor, each.permissions) for each in played.device_nodes] == [(72, "rw")]
    parameters = Parameters(feedback=frozenset(["rumble"] if rumbles else []))
    node.prepared += (build.claim("c1", parameters, [RUMBLING]),)
    assert (node.desired().rumble, node.events) == (rumbles, [])


async def test_a_game_is_told_of_a_watcher_that_keeps_a_mirror_without_rumble(build):
    node = Node(build, PLAIN, prepared=(build.claim("admin", nodes=[PLAIN]),))
    await node.handler.prepare(claim(PAD, RUMBLE))
    assert "adminAccess still has its device files without rumble" in node.events[0]


async def test_an_observer_cannot_move_the_motors_or_set_the_lights(build):
    node = Node(build, RUMBLING, prepared=(build.claim("c2", nodes=[RUMBLING]),))
    (device,) = await node.handler.prepare(
        as_admin(claim(PAD, {**RUMBLE, "lights": {"player": 1}}))
    )
    assert [each.permissions for each in device.device_nodes] == ["r"]
    assert device.annotations["parameters"] == "{}"
    assert "adminAccess cannot use the rumble or the lights" in node.events[0]


@pytest.mark.parametrize(
    ("present", "parameters", "note"),
    [
        (mirror(), RUMBLE, "Controller A cannot rumble."),
        (
            mirror(WITH_MOTORS),
            RUMBLE,
            "The relay does not support rumble for controller A. Update the relay",
        ),
        (mirror(), {"discovery": ["joydev"]}, 'Run "modprobe joydev" on its node'),
        (
            mirror(REMOTE_NODE),
            {**RUMBLE, "discovery": ["joydev"], "lights": {"player": 1, "color": "#000000"}},
            "joydev device file. Controller A cannot rumble. Controller A has no lights for player and color.",
        ),
    ],
)
async def test_what_has_no_effect_gives_one_event_and_no_refusal(build, present, parameters, note):
    node = Node(build, present)
    await node.handler.prepare(claim(PAD, parameters))
    (event,) = node.events
    assert note in event.replace(build.pad_address.colons, "A")


def test_a_restarted_operator_asks_for_the_rumble_and_lights_of_the_records(build):
    asked = Parameters(feedback=frozenset({"rumble"}), lights=Lights(2, "#ff0040"))
    node = Node(build, RUMBLING, prepared=(build.claim("admin"), build.claim("c1", asked)))
    assert (node.desired().rumble, node.desired().lights) == (
        True,
        uinputrelay.Lights(2, "#ff0040"),
    )


@pytest.mark.parametrize(
    ("snapshot", "offered"),
    [(WITH_MOTORS, {"rumble", "lights"}), (PAD_NODE, {"lights"}), (REMOTE_NODE, set())],
)
def test_a_selector_can_demand_rumble_and_lights_even_while_the_relay_is_away(
    build, snapshot, offered
):
    cluster = build.cluster(bonds=[build.stored(snapshot)])
    device, _ = devices(build.world(device=build.pad(connected=False), relay=None, cluster=cluster))
    assert device.attributes.keys() & {"rumble", "lights"} == offered


XBOX_NODE = replace(PAD_NODE, vendor=0x045E, product=0x0B13)


@pytest.mark.parametrize(
    ("parameters", "lacking"),
    [
        ({"lights": {"player": 1}, "order": "connected"}, []),
        ({"lights": {"player": 1, "color": "#ff0040"}, "order": "connected"}, ["color."]),
        ({"lights": {"player": 1}}, ["player."]),
    ],
    ids=["the preset game", "a colour too", "only a number"],
)
async def test_only_lights_that_a_user_has_asked_for_give_an_event(build, parameters, lacking):
    node = Node(build, mirror(XBOX_NODE))
    await node.handler.prepare(claim(PAD, parameters))
    assert [note.partition("has no lights for ")[2] for note in node.events] == lacking


@pytest.mark.parametrize(
    ("axis", "ignored"),
    [
        ({"flat": 13}, []),
        ({"flat": 3300, "fuzz": 4}, ["flat 3300 of ABS_X"]),
        ({"fuzz": 1000}, ["fuzz 1000 of ABS_X"]),
    ],
)
async def test_a_value_that_would_silence_a_stick_gives_an_event(build, axis, ignored):
    node = Node(build, mirror())
    await node.handler.prepare(claim(PAD, {"axes": {"ABS_X": axis}}))
    assert [note.partition(" ignores ")[2].partition(".")[0] for note in node.events] == ignored


def test_a_dead_zone_that_is_ignored_does_not_hide_that_of_another_claim(build):
    prepared = tuple(
        build.claim(uid, Parameters(axes={"ABS_X": AxisFilter(flat=flat)}), [PLAIN])
        for uid, flat in (("c1", 13), ("admin", 3300))
    )
    assert Node(build, PLAIN, prepared=prepared).desired().axes[0].flat == 13
