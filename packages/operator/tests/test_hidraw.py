"""Claims with the word hidraw: what they get, when they are refused, and when they are evicted."""

from dataclasses import replace

import pytest
from bluetooth_operator.claims.hidraw import hidden_twins
from bluetooth_operator.claims.parameters import Parameters
from bluetooth_operator.claims.prepared import prepared_controllers
from bluetooth_operator.plan.claims.eviction_after_device_change import (
    claims_to_update,
    reason_to_evict,
)
from bluetooth_operator.plan.claims.relay_state import desired_state
from bluetooth_operator.plan.claims.resource_slice import devices
from bluezclient import Address
from draplugin import DeviceNode, PreparedClaim, Refused
from draplugin.parameters import decode
from uinputrelay import HidrawState, Observed, PeripheralState, ReservedNumber

from .conftest import PAD, PAD_NODE, mirror
from .test_feedback import as_admin
from .test_kubelet import claim
from .wiring import controller_handler

ASKED = {"discovery": ["hidraw"], "feedback": ["rumble"]}
DEVICE = HidrawState("/dev/hidraw32", 243, 32, "0005:1054C:0CE6.0021")
FILE = DeviceNode("/dev/hidraw32", "/dev/hidraw32", "c", 243, 32, "rw", 0o666)
SONY = mirror()
XBOX = mirror(replace(PAD_NODE, vendor=0x045E))
TOUCHPAD = mirror(
    replace(PAD_NODE, props=(0,), types={0: (), 1: (0x110, 0x145, 0x14A), 3: (0, 1)}), 8
)


class Node:
    """A handler whose relay reports `created` as soon as it is asked for a hidraw device."""

    def __init__(self, build, mirrors=(SONY,), created=DEVICE):
        self.build = build
        self.mirrors = mirrors
        self.created = created
        self.hidraw = None
        self.prepared = ()
        self.now = build.now
        self.events = []
        self.handler = controller_handler(self.observe, self.changed, warn=self.warn)

    def observe(self):
        self.now += 1
        world = self.build.world(
            device=self.build.pad(),
            relay=Observed((PeripheralState(PAD.colons, self.mirrors, hidraw=self.hidraw),)),
            prepared=self.prepared,
            preparing=self.handler.preparing(),
        )
        return self.build.at(world, self.now)

    def changed(self):
        if desired_state(self.observe()).peripherals[0].hidraw:
            self.hidraw = self.created

    async def warn(self, ref, reason, note):
        self.events.append(note)

    async def prepare(self, asking):
        prepared = tuple(await self.handler.prepare(asking))
        self.prepared += tuple(prepared_controllers([PreparedClaim(asking.ref, prepared)]))
        return prepared[0]


def asking(**changes):
    return claim(PAD.dashes, {**ASKED, **changes})


@pytest.mark.parametrize(("node", "expected"), [(SONY, True), (XBOX, None)])
def test_the_attribute_says_which_controllers_can_have_it(build, node, expected):
    assert devices(Node(build, (node,)).observe())[0].attributes.get("hidraw") is expected


async def test_a_claim_gets_the_device_whose_number_is_then_reserved(build):
    node = Node(build)
    prepared = await node.prepare(asking())
    assert [item.path for item in prepared.device_nodes] == ["/dev/input/event7", FILE.path]
    assert (prepared.device_nodes[1], prepared.mounts, prepared.env) == (FILE, (), {})
    node.handler = controller_handler(node.observe)  # the operator restarts
    desired = desired_state(node.observe())
    assert desired.peripherals[0].hidraw
    assert ReservedNumber(243, 32, PAD.colons, "hidraw") in desired.reserved
    assert reason_to_evict(node.observe(), PAD) == ""


async def test_a_claim_without_the_word_neither_causes_nor_gets_the_device(build):
    node = Node(build)
    await node.prepare(claim(PAD.dashes, {"feedback": ["rumble"]}))
    assert not desired_state(node.observe()).peripherals[0].hidraw
    node.hidraw = DEVICE
    assert FILE not in (await node.prepare(as_admin(claim()))).device_nodes
    assert reason_to_evict(node.observe(), PAD) == ""


async def test_a_pod_with_a_user_namespace_gets_a_mount_of_the_device(build):
    prepared = await Node(build).prepare(asking(hostUsers=False))
    assert [mount.container_path for mount in prepared.mounts][-1] == FILE.path
    assert prepared.mounts[-1].host_path.endswith("/243:32")


@pytest.mark.parametrize(
    ("refused", "advice"),
    [
        (asking(inputs=["joystick"]), r"Set inputs to \[.*touchpad.*\]"),
        (asking(feedback=[]), r"Set feedback to \[rumble\]"),
        (asking(axes={"ABS_X": {"flat": 8}}), "Set axes to {}"),
        (as_admin(asking()), "adminAccess only watches"),
    ],
)
async def test_parameters_that_the_filter_cannot_honour_are_refused(build, refused, advice):
    node = Node(build, (SONY, TOUCHPAD))
    with pytest.raises(Refused, match=advice):
        await node.prepare(refused)
    assert node.hidraw is None


async def test_another_model_keeps_its_event_nodes_and_gets_a_warning(build):
    node = Node(build, (XBOX,))
    prepared = await node.prepare(asking(feedback=[]))
    assert [item.path for item in prepared.device_nodes] == ["/dev/input/event7"]
    assert "because it is not a DualSense or a DualShock 4" in node.events[0]


@pytest.mark.parametrize(
    ("created", "message"),
    [
        (None, "If it is older than the operator, update it"),
        (replace(DEVICE, reserved=True), "has created no hidraw device"),
        (HidrawState(error="all 64 are in use"), "has no hidraw device: all 64 are in use"),
    ],
    ids=["an old relay", "the device of the previous claim", "an error"],
)
async def test_a_claim_is_refused_unless_the_relay_has_a_new_device_for_it(build, created, message):
    node = Node(build, created=created)
    with pytest.raises(Refused, match=message):
        await node.prepare(asking())
    assert not desired_state(node.observe()).peripherals[0].hidraw


@pytest.mark.parametrize(
    ("later", "why"),
    [
        (None, "The relay had to create the device files again."),
        (replace(DEVICE, device="another"), "The relay had to create the device files again."),
        (HidrawState(error="it has flooded"), "The hidraw device is gone: it has flooded."),
    ],
)
async def test_a_pod_is_evicted_if_its_device_is_lost(build, later, why):
    node = Node(build)
    await node.prepare(asking())
    node.hidraw = later
    world = node.observe()
    assert reason_to_evict(world, PAD).startswith(why)
    assert [action.hidraw for action in claims_to_update(world)] == [world.hidraw(PAD)]
    assert ReservedNumber(243, 32, PAD.colons, "hidraw") in desired_state(world).reserved


@pytest.mark.parametrize(
    ("second", "node", "warnings"), [({}, SONY, 1), (ASKED, SONY, 0), ({}, XBOX, 0)]
)
def test_a_gamepad_that_sdl_would_hide_behind_its_twin_gets_a_warning(second, node, warnings):
    controllers = {
        PAD: (decode(Parameters, ASKED), [SONY]),
        Address("A0:AB:51:33:B7:13"): (decode(Parameters, second), [node]),
    }
    assert len(list(hidden_twins(controllers))) == warnings
