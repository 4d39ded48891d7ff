"""What kind of input device something is, and what follows from that for its classes."""

from dataclasses import replace

import pytest
from bluetooth_operator.claims.parameters import Parameters
from bluetooth_operator.plan.claims.resource_slice import devices
from bluetooth_operator.plan.controllers.descriptions import is_gamepad
from bluezclient import classify
from uinputrelay import AbsInfo, Snapshot

from .conftest import EV_ABS, EV_KEY, EV_REL, EV_SYN, HID
from .test_peripherals import status_of

TYPING, ARROWS, HOME, VOLUME = tuple(range(1, 128)), (28, 103, 105, 106, 108), (172,), (114, 115)
PAD_BUTTONS, STICK_BUTTONS = tuple(range(0x130, 0x13C)), tuple(range(0x120, 0x12C))
AUDIO_SINK = "0000110b-0000-1000-8000-00805f9b34fb"
# Classes of device.
SAYS_GAMEPAD, SAYS_JOYSTICK, SAYS_KEYBOARD, SAYS_MOUSE = 0x2508, 0x2504, 0x2540, 0x2580
SAYS_REMOTE, SAYS_KEYBOARD_AND_MOUSE, SAYS_NOTHING = 0x250C, 0x25C0, 0x2500


def node(keys=(), axes=(), relative=(), name="BT-1"):
    types = {EV_KEY: tuple(sorted(keys)), EV_ABS: axes, EV_REL: relative}
    types = {EV_SYN: (), **{kind: codes for kind, codes in types.items() if codes}}
    ranges = {code: AbsInfo(128, 0, 255, 0, 0, 0) for code in axes}
    return Snapshot(name, 5, 0x05AC, 0x022C, 1, types=types, absinfo=ranges)


PAD, KEYS = node(PAD_BUTTONS, (0, 1)), node(TYPING)
PAD_WITH_KEYS = node((*TYPING, *PAD_BUTTONS), (0, 1))
IPEGA = replace(PAD_WITH_KEYS, name="ipega gamepad controller")
WHEEL, FLIGHT_STICK = node(STICK_BUTTONS, (0, 2, 5)), node(STICK_BUTTONS, (0, 1, 5, 6, 16, 17))
# The keys of drivers/hid/hid-wiimote-modules.c.
WII_REMOTE = node((103, 105, 106, 108, 0x101, 0x102, 0x130, 0x131, 0x13C, 0x197, 0x19C))
# Some of the keys of drivers/hid/hid-sony.c, with all its buttons of a gamepad.
BD_REMOTE = node((*range(1, 12), *ARROWS, 119, 128, 139, 256, 310, 311, 312, 313, 315, 317, 318))
STRAY_AXES, MOUSE = node(axes=(0, 1, 3, 4)), node((0x110, 0x111), relative=(0, 1))

# A device, by its input nodes and its class of device -> its kind.
KINDS = {
    "a gamepad": ([PAD], SAYS_GAMEPAD, "gamepad"),
    "a gamepad with keys in its node": ([PAD_WITH_KEYS], SAYS_GAMEPAD, "gamepad"),
    "a gamepad whose d-pad is a keyboard": ([PAD, KEYS], SAYS_GAMEPAD, "gamepad"),
    "a wheel": ([WHEEL], SAYS_JOYSTICK, "gamepad"),
    "a wheel that announces nothing": ([WHEEL], SAYS_NOTHING, "gamepad"),
    "a flight stick": ([FLIGHT_STICK], SAYS_JOYSTICK, "gamepad"),
    "a flight stick with a keyboard": ([FLIGHT_STICK, KEYS], SAYS_NOTHING, "gamepad"),
    "pedals": ([STRAY_AXES], SAYS_NOTHING, "gamepad"),
    "a gamepad that announces a keyboard": ([PAD], SAYS_KEYBOARD, "gamepad"),
    "the same with a Home key": ([PAD, node(HOME)], SAYS_KEYBOARD, "gamepad"),
    "a wheel that announces a keyboard": ([WHEEL], SAYS_KEYBOARD, "gamepad"),
    "the ipega, which only its name tells apart": ([IPEGA], SAYS_KEYBOARD, "gamepad"),
    "a keyboard": ([KEYS], SAYS_KEYBOARD, "keyboard"),
    "a keyboard with stray axes": ([KEYS, STRAY_AXES], SAYS_KEYBOARD, "keyboard"),
    "the same without an announcement": ([KEYS, STRAY_AXES], SAYS_NOTHING, "keyboard"),
    "the same with a touchpad": ([KEYS, MOUSE, STRAY_AXES], SAYS_KEYBOARD_AND_MOUSE, "keyboard"),
    "a keyboard with a node of a gamepad": ([KEYS, PAD], SAYS_KEYBOARD, "keyboard"),
    "a keyboard with gamepad controls in its node": ([PAD_WITH_KEYS], SAYS_KEYBOARD, "keyboard"),
    "the same without any announcement": ([PAD_WITH_KEYS], SAYS_NOTHING, "keyboard"),
    "a keyboard that is also called a gamepad": (
        [replace(IPEGA, name="Gamepad Keyboard")], SAYS_KEYBOARD, "keyboard",
    ),
    "a gamepad in its keyboard mode": ([replace(KEYS, name="Gamepad")], SAYS_KEYBOARD, "keyboard"),
    "a remote": ([node(ARROWS), MOUSE], SAYS_REMOTE, "remote"),
    "a remote with gamepad controls": ([node(ARROWS), PAD], SAYS_KEYBOARD, "remote"),
    "the same if it announces a remote": ([node(ARROWS), PAD], SAYS_REMOTE, "remote"),
    "a TV remote with a pointer and a gamepad": ([node(ARROWS), MOUSE, PAD], SAYS_REMOTE, "remote"),
    "a TV remote with stray axes": ([node(ARROWS), STRAY_AXES], SAYS_REMOTE, "remote"),
    "a pad without menu keys that announces a remote": ([PAD, node(VOLUME)], SAYS_REMOTE, "gamepad"),
    "pedals that announce a remote": ([STRAY_AXES], SAYS_REMOTE, "gamepad"),
    "a pad with menu keys that is named so": (
        [node(ARROWS), replace(PAD, name="Mini Gamepad")], SAYS_REMOTE, "gamepad",
    ),
    "Sony's Blu-ray remote": ([BD_REMOTE], SAYS_REMOTE, "remote"),
    "the same if it announces nothing": ([BD_REMOTE], SAYS_NOTHING, "remote"),
    "a pad without sticks whose d-pad is arrows": (
        [node((*ARROWS, *PAD_BUTTONS))], SAYS_NOTHING, "gamepad",
    ),
    "a Wii Remote, which udev calls a joystick": ([WII_REMOTE], SAYS_JOYSTICK, "gamepad"),
    "a mouse with keys": ([MOUSE, node(VOLUME)], SAYS_MOUSE, "mouse"),
    "a mouse with stray axes": ([MOUSE, STRAY_AXES], SAYS_MOUSE, "mouse"),
}  # fmt: skip


def world_with(build, nodes, class_of_device, spec=None, **facts):
    icon = classify.icon(class_of_device, None)
    mirrors = (build.mirror(snapshot, number) for number, snapshot in enumerate(nodes))
    return build.world(
        device=build.pad(class_of_device=class_of_device, icon=icon, **facts),
        relay=build.observed(*mirrors),
        cluster=build.cluster(peripherals=[build.peripheral_object(**spec or {})]),
    )


@pytest.mark.parametrize(("nodes", "class_of_device", "kind"), KINDS.values(), ids=KINDS)
def test_the_slice_and_the_peripheral_have_the_kind(build, nodes, class_of_device, kind):
    world = world_with(build, nodes, class_of_device)
    assert (devices(world)[0].attributes["inputKind"], status_of(world).input_kind) == (kind, kind)


def test_a_remote_can_announce_itself_over_le(build):
    world = world_with(build, [node(ARROWS), PAD], None, appearance=0x0180)
    assert devices(world)[0].attributes["inputKind"] == "remote"


def test_a_running_claim_keeps_a_remote_that_an_earlier_release_took_for_a_pad(build):
    world = world_with(build, [node(ARROWS), PAD], SAYS_REMOTE)
    asked = Parameters(inputs=frozenset({"joystick"}))
    claimed = build.claim(parameters=asked, nodes=[build.mirror(PAD, 1)])
    objects = build.cluster(bonds=[build.stored()], peripherals=[build.peripheral_object()])
    device, *_ = devices(replace(world, prepared=(claimed,), cluster=objects))
    assert (device.attributes["joystick"], device.taints) == (True, ())


def test_headphones_are_not_a_remote(build):
    world = world_with(build, [node(VOLUME)], 0x240418, uuids=frozenset({HID, AUDIO_SINK}))
    assert devices(world)[0].attributes["inputKind"] == "other"


def test_the_kind_is_absent_until_the_device_has_connected(build):
    assert "inputKind" not in devices(world_with(build, [], SAYS_GAMEPAD))[0].attributes


@pytest.mark.parametrize("is_known", [False, True])
def test_the_peripheral_shows_no_new_kind_while_an_input_node_is_still_missing(build, is_known):
    before = status_of(world_with(build, [PAD] if is_known else [], SAYS_GAMEPAD))
    world = world_with(build, [node(VOLUME)], SAYS_GAMEPAD)
    waiting = replace(world.relay.peripherals[0], waits_for_udev=True)
    relay = replace(world.relay, peripherals=(waiting,))
    outdated = build.with_status(world.cluster, replace(before, connected=False))
    world = replace(world, relay=relay, cluster=outdated)
    status = status_of(world)
    assert (status.input_kind, status.inputs) == (
        ("gamepad", ("joystick",)) if is_known else ("", ())
    )


def test_an_alias_cannot_hand_a_keyboard_to_a_game(build):
    world = world_with(build, [KEYS, PAD], SAYS_KEYBOARD, {"alias": "Gamepad"}, alias="Gamepad")
    assert devices(world)[0].attributes["inputKind"] == "keyboard"


@pytest.mark.parametrize(
    ("snapshot", "stated", "kind", "is_joystick"),
    [
        (PAD_WITH_KEYS, "", "keyboard", False),
        (PAD_WITH_KEYS, "gamepad", "gamepad", True),
        (KEYS, "gamepad", "gamepad", False),
        (IPEGA, "", "gamepad", True),
        (IPEGA, "keyboard", "keyboard", False),
        (PAD, "remote", "remote", True),  # the class is udev's own
    ],
)
def test_the_owner_overrules_the_kind_and_only_a_gamepad_gains_the_class_joystick(
    build, snapshot, stated, kind, is_joystick
):
    spec = {"inputKind": stated} if stated else {}
    attributes = devices(world_with(build, [snapshot], SAYS_KEYBOARD, spec))[0].attributes
    assert (attributes["inputKind"], "joystick" in attributes) == (kind, is_joystick)


@pytest.mark.parametrize(
    ("nodes", "class_of_device", "facts", "expected"),
    [
        ([IPEGA], SAYS_KEYBOARD, {}, True),
        ([KEYS], SAYS_GAMEPAD, {}, False),
        ([KEYS, STRAY_AXES], SAYS_NOTHING, {}, False),
        ([], SAYS_GAMEPAD, {}, True),
        ([], SAYS_NOTHING, {"modalias": "usb:v057Ep2009d0001"}, True),
        ([], SAYS_NOTHING, {}, False),
    ],
)
def test_the_announcement_makes_a_gamepad_only_until_the_kind_is_known(
    build, nodes, class_of_device, facts, expected
):
    world = world_with(build, nodes, class_of_device, **facts)
    assert is_gamepad(world, build.pad_address) == expected
