"""Games rumble and gamepads show their lights, over the air and through the kernel's drivers."""

import asyncio
import json
import subprocess

import pytest
from draplugin.kube import RESOURCECLAIMS

from harness.scenario.installation import RELAY
from harness.scenario.models import on_stage
from harness.scenario.programs import (
    STILL,
    STRONG,
    feel_rumble,
    start_program,
    wait_for_line,
    wait_until_shown,
)
from harness.scenario.steps import READER, attributes, end_observer, identity, start_observer
from harness.scenario.system import NAMESPACE

pytestmark = [
    pytest.mark.cluster,
    pytest.mark.asyncio(loop_scope="module"),
    pytest.mark.timeout(900),
]
EVERYTHING = {"feedback": ["rumble"], "lights": {"player": 2, "color": "#ff0040"}}
# The lights with these parameters, and those of the driver for the only gamepad.
LIGHTS = {
    "dualsense": ({"leds": (2, 4), "color": "#ff0040"}, {"leds": (3,), "color": "#000080"}),
    "dualshock": ({"color": "#ff0040"}, {"color": "#000040"}),
    "switch-pro": ({"leds": (1, 2)}, {"leds": (1,)}),
}
# hid-nintendo waits for up to 25 input reports before each output report, so the gamepad has to be
# nearly as fast as a real one (drivers/hid/hid-nintendo.c, joycon_enforce_subcmd_rate).
SETTINGS = {"switch-pro": {"stream_seconds": 0.02}}
WITHOUT_EFFECT = {
    "xbox-series": "has no lights for player and color.",
    "xbox-one-s": "has no lights for player and color.",
    "switch-pro": "has no lights for color.",
}


def sdl(version):
    return ["python3", "/start/sdl.py", str(version)]


def missed_deadlines():
    """Count how often hid-nintendo has given up on a gamepad's lights after a quarter of a second."""
    log = subprocess.run(["dmesg"], capture_output=True, text=True, errors="replace", check=True)
    return log.stdout.count("Failed to set players LEDs, skipping registration; ret=-110")


@pytest.fixture
def skip_without_lights():
    """Return a function that skips the test if the driver has registered no lights in time."""
    before = missed_deadlines()

    def skip():
        if missed_deadlines() > before:
            pytest.skip("the machine was too slow for hid-nintendo, which registered no lights")

    return skip


def notes(node, claim):
    uid, namespace = claim["metadata"]["uid"], claim["metadata"]["namespace"]
    selector = f"--field-selector=involvedObject.uid={uid},reason=ParameterWithoutEffect"
    events = json.loads(node.kubectl("get", "events", "-n", namespace, selector, "-ojson"))
    return [item["message"] for item in events["items"]]


@pytest.mark.parametrize(
    ("name", "version"),
    [
        ("dualsense", 3),
        ("dualsense", 2),
        ("dualshock", 2),
        ("xbox-series", 3),
        ("xbox-one-s", 2),
        ("switch-pro", 3),
    ],
)
async def test_rumble_and_lights_last_over_a_sleep_a_killed_relay_and_an_update(
    stage, product, node_in_guest, programs_image, skip_without_lights, name, version
):
    lights, of_the_driver = LIGHTS.get(name, ({}, {}))
    async with on_stage(stage, name, **SETTINGS.get(name, {})) as pad:
        await pad.pair()
        offered = attributes(await pad.wait_until_published())
        assert (offered["rumble"], offered.get("lights", False)) == (True, bool(lights))
        await start_program(pad, programs_image, sdl(version), EVERYTHING)
        await wait_for_line(pad, "found 1 gamepads")
        before = await identity(pad)

        async def sleep():
            await pad.sleep()
            await pad.wake()

        async def kill():
            await product.kill_process(RELAY, "relay", "uinputrelay")

        async def update():
            (old,) = await product.pods(RELAY)
            restart = ("rollout", "restart", f"daemonset/{RELAY}", "-n", NAMESPACE)
            await asyncio.to_thread(node_in_guest.kubectl, *restart)
            await product.wait_until_replaced(RELAY, old)

        for disturb in (sleep, kill, update):
            await feel_rumble(pad)
            skip_without_lights()
            await wait_until_shown(pad, **lights)
            await disturb()
        await feel_rumble(pad)
        assert await identity(pad) == before

        await pad.controller.press(pad.model.button)
        await wait_until_shown(pad, motors=STRONG, **lights)
        claim = await pad.api.get(RESOURCECLAIMS, "pad", pad.namespace)
        await pad.end_pod()
        await wait_until_shown(pad, motors=STILL, **of_the_driver)
        lack = WITHOUT_EFFECT.get(name)
        expected = [f"Controller {pad.address} {lack}"] if lack else []
        assert await asyncio.to_thread(notes, node_in_guest, claim) == expected


async def test_two_gamepads_keep_their_players_and_lights_over_a_sleep(stage, programs_image):
    """The emulated radio connects one at a time. Player 2 has the lower event numbers."""
    asked = {"discovery": ["names"], "feedback": ["rumble"]}
    folders = (f"/dev/input/by-request/{name}/joystick" for name in ("controller", "second"))
    async with on_stage(stage, "dualsense") as second, on_stage(stage, "dualsense") as first:
        for pad in (second, first):
            await pad.pair(pad.name)
            await pad.wait_until_stored()
            await pad.sleep()
        claim = second.claim_manifest({**asked, "lights": {"player": 2}}, "second")
        claim["spec"]["devices"]["requests"][0]["name"] = "second"
        del claim["spec"]["devices"]["config"][0]["requests"]
        await first.api.create(RESOURCECLAIMS, claim)
        await start_program(
            *(first, programs_image, sdl(3), {**asked, "lights": {"player": 3}}),
            more_claims=["second"],
            environment={"SDL_JOYSTICK_DEVICE": ":".join(folders)},
        )
        await wait_for_line(first, "found 2 gamepads")
        for pad, leds in [(first, (1, 3, 5)), (second, (2, 4))] * 2:
            await pad.wake()
            await wait_until_shown(pad, leds=leds)
            await feel_rumble(pad)
            await pad.sleep()
        presses = [line.split()[0] for line in first.output() if line.endswith("BTN_SOUTH 1")]
        assert presses == ["player1", "player1", "player2", "player2"] * 2


# Prints the error with which the kernel refuses to open the gamepad for writing.
OPEN_FOR_WRITING = """
import os
try:
    os.open("/dev/input/by-request/controller/joystick", os.O_RDWR)
except OSError as error:
    print(error.strerror)
"""


async def test_a_game_rumbles_although_a_watcher_was_first_which_cannot_write(
    stage, node_in_guest, programs_image
):
    async with on_stage(stage, "dualsense") as pad:
        await pad.pair()
        await pad.wait_until_published()
        await start_observer(pad, {"discovery": ["names"]})
        await start_program(pad, programs_image, sdl(3), {"feedback": ["rumble"]})
        await wait_for_line(pad, "found 1 gamepads")
        await feel_rumble(pad)
        await pad.wait_for_output(
            "the button", lambda lines: any("BTN_SOUTH" in line for line in lines), "observer"
        )
        command = ("exec", "observer", "-n", pad.namespace, "--", READER[0], "-S", "-c")
        refusal = await asyncio.to_thread(node_in_guest.kubectl, *command, OPEN_FOR_WRITING)
        assert refusal.strip() == "Operation not permitted"
        await end_observer(pad)
        await pad.end_pod()
