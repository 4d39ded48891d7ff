"""What the input nodes of a controller are, and what its pods miss of them."""

from __future__ import annotations

from dataclasses import replace

import pytest
from bluetooth_operator.claims.parameters import Parameters
from bluetooth_operator.plan.claims import relay_state
from bluetooth_operator.plan.claims.resource_slice import devices

from .conftest import PAD_NODE, REMOTE_NODE
from .test_kubelet import PAD, claim, prepared
from .test_peripherals import conditions, status_of

# Like the node of an Xbox Elite 2, which udev calls a keyboard.
ELITE = replace(PAD_NODE, types={**PAD_NODE.types, 1: (*range(1, 128), 0x130, 0x131)})
LE_GAMEPAD, LE_KEYBOARD = ({"class_of_device": None, "appearance": a} for a in (0x03C4, 0x03C1))
JOYSTICKS = {
    "a gamepad with a keyboard": (ELITE, {}, True),
    "the same over LE": (ELITE, LE_GAMEPAD, True),
    "a keyboard with the codes of a gamepad": (ELITE, LE_KEYBOARD, False),
    "the keys of a gamepad without its sticks": (REMOTE_NODE, {}, False),
}


@pytest.mark.parametrize(("node", "device", "expected"), JOYSTICKS.values(), ids=JOYSTICKS)
def test_a_node_with_the_controls_of_a_gamepad_is_a_joystick_if_its_device_says_so(
    build, node, device, expected
) -> None:
    world = build.world(
        device=build.pad(**device),
        relay=build.observed(build.mirror(node)),
        prepared=(build.claim(parameters=Parameters(inputs=frozenset({"joystick"}))),),
    )
    assert ("joystick" in devices(world)[0].attributes) == expected
    assert ("joystick" in status_of(world).inputs) == expected
    (desired,) = relay_state.desired_state(world).peripherals[0].nodes
    assert desired.types == ({1, 3} if expected else set())


async def test_a_claim_for_the_joystick_of_a_gamepad_with_a_keyboard_is_prepared(build) -> None:
    world = build.world(device=build.pad(), relay=build.observed(build.mirror(ELITE)))
    assert (await prepared(world, claim(PAD, {"inputs": ["joystick"]}))).device_nodes


def test_a_device_whose_node_has_no_events_is_not_ready(build) -> None:
    empty = build.mirror(replace(REMOTE_NODE, types={0: ()}))
    world = build.world(device=build.pad(), relay=build.observed(empty))
    assert conditions(world)["InputReady"] == ("False", "NoEvents")


def test_the_condition_says_what_a_mirror_omits(build) -> None:
    mirror = build.mirror(differences=tuple(f"ABS_{n}: omitted" for n in range(10)))
    world = build.world(device=build.pad(), relay=build.observed(mirror))
    (message,) = (c.message for c in status_of(world).conditions if c.type == "InputReady")
    assert "differ from the device as follows: ABS_0: omitted; " in message
    assert message.endswith("ABS_7: omitted; and 2 more.")
