"""Unmodified SDL uses a Sony gamepad through hidraw, and gamepads play on their USB cables.

These tests also guard the way in which hidapi reads the vendor id of the filtered hidraw device.
"""

import asyncio
import shlex

import pytest
from bluetooth_operator.kinds.resources import PERIPHERALS
from draplugin.kube import PODS, RESOURCECLAIMS

from harness.bluetooth.cable import on_cable
from harness.bluetooth.controllers.outputs import shown_by
from harness.bluetooth.controllers.reports import turning_and_touched
from harness.scenario.installation import RELAY
from harness.scenario.models import modelled, on_stage
from harness.scenario.programs import start_program, wait_for_line
from harness.scenario.scenario import condition
from harness.scenario.steps import (
    attributes,
    identity,
    same_descriptors,
    start_reader,
    taints,
    wait_for_event,
    wait_until_connected,
)
from harness.scenario.system import NAMESPACE
from harness.scenario.waiting import until

pytestmark = [
    pytest.mark.cluster,
    pytest.mark.asyncio(loop_scope="module"),
    pytest.mark.timeout(1200),
]
HIDRAW = {"discovery": ["hidraw"], "feedback": ["rumble"]}
WEAPON = 0x25
OFF = 5
BLUE = {"dualsense": "#000080", "dualshock": "#000040"}


class Hands:
    """Operates a gamepad, on the radio or on a cable, and checks what the game and the gamepad show."""

    def __init__(self, pad):
        self.pad = pad
        self.wired = None
        self.report = modelled(pad).model.reports[0]
        self.trigger = WEAPON if self.report.number == 0x31 else OFF

    async def send(self, report, expected):
        if not self.wired:
            await modelled(self.pad).send(report)

        async def last_line():
            if (
                self.wired
            ):  # a real gamepad repeats its state all the time, as the one on the radio does
                self.wired.send(report)
            return self.pad.output()[-1]

        await until(expected, last_line, f"attached=1 {expected}".__eq__, logs=self.pad.logs)

    async def wait_until_shown(self, motors, color, trigger):
        async def read():
            shown = shown_by(list((self.wired or self.pad.controller).outputs))
            return shown.motors[0] > 0, shown.color, shown.trigger

        expected = (motors, color, trigger)
        await until(f"the gamepad shows {expected}", read, expected.__eq__, logs=self.pad.logs)

    async def play(self):
        await self.send(turning_and_touched(self.report), "turning=1 touched=1 button=0")
        await self.wait_until_shown(False, "#00ff00", self.trigger)
        pressed = self.report.having(*modelled(self.pad).model.button[1:])
        await self.send(pressed, "turning=0 touched=0 button=1")
        await self.wait_until_shown(True, "#00ff00", self.trigger)
        await self.send(self.report.at_rest(), "turning=0 touched=0 button=0")
        await self.wait_until_shown(False, "#00ff00", self.trigger)


async def wait_until_found(pad):
    """The game lists its gamepads once, at its start."""
    await wait_for_line(pad, "^found")
    assert "found /dev/hidraw32" in pad.output()


async def allow_cable(pad):
    await pad.api.patch(PERIPHERALS, pad.name, {"spec": {"useCable": True}})


@pytest.mark.parametrize(
    ("name", "version"),
    [
        ("dualsense", 3),
        ("dualsense", 2),
        ("dualshock", 3),
        ("dualshock", 2),
    ],
)
async def test_a_game_keeps_the_whole_controller_over_a_sleep_a_kill_an_update_and_the_cable(
    stage, product, node_in_guest, programs_image, name, version
):
    async with on_stage(stage, name) as pad:
        await pad.pair()
        assert attributes(await pad.wait_until_published())["hidraw"] is True
        await pad.wait_until_stored()
        await allow_cable(pad)
        await pad.sleep()
        game = ["python3", "/start/whole_controller.py", str(version)]
        await start_program(pad, programs_image, game, HIDRAW)
        await wait_until_found(pad)
        before = await identity(pad)
        hands = Hands(pad)

        await pad.wake()
        await hands.play()
        await pad.sleep()
        await pad.wake()
        await hands.play()

        await product.kill_process(RELAY, "relay", "uinputrelay")
        await hands.play()
        (old,) = await product.pods(RELAY)
        restart = ("rollout", "restart", f"daemonset/{RELAY}", "-n", NAMESPACE)
        await asyncio.to_thread(node_in_guest.kubectl, *restart)
        await product.wait_until_replaced(RELAY, old)
        await hands.play()

        with on_cable(modelled(pad).model, pad.address) as hands.wired:
            await pad.controller.sleep()
            await wait_until_connected(pad, {"reason": "ConnectedByCable"})
            await hands.play()
            await product.kill_process(RELAY, "relay", "uinputrelay")
            await hands.play()
        hands.wired = None
        await pad.wake()
        await hands.play()

        assert await identity(pad) == before
        assert not [line for line in pad.output() if "attached=0" in line]
        await pad.end_pod()
        await hands.wait_until_shown(False, BLUE[name], OFF)


@pytest.mark.newer_kubernetes("device taints")
async def test_a_pod_whose_hidraw_device_is_lost_is_evicted_and_the_next_one_gets_another(
    stage, product, node_in_guest, programs_image
):
    game = ["python3", "/start/whole_controller.py", "3"]
    flood = (
        "exec 3>$(ls /dev/hidraw*); while printf x >&3 || [ $((n += 1)) -lt 2000 ]; do :; done 2>&-"
    )
    async with on_stage(stage, "dualsense") as pad:
        await pad.pair()
        await start_program(pad, programs_image, ["sh", "-c", flood], HIDRAW)
        await pad.wait_until_gone("the flooding pod is evicted", PODS, "player", pad.namespace)
        await pad.end_claim()
        await start_program(pad, programs_image, game, HIDRAW)
        await wait_until_found(pad)
        await product.kill(RELAY, "relay")
        await pad.wait_until_gone("the pod is evicted", PODS, "player", pad.namespace)
        await pad.end_claim()
        await start_program(pad, programs_image, game, HIDRAW)
        await wait_until_found(pad)
        await Hands(pad).play()


async def test_a_claim_that_narrows_the_inputs_gets_no_hidraw_device(stage, node_in_guest):
    async with on_stage(stage, "dualsense") as pad:
        await pad.pair()
        await pad.api.create(RESOURCECLAIMS, pad.claim_manifest({**HIDRAW, "inputs": ["joystick"]}))
        await pad.api.create(PODS, pad.pod_manifest())
        await wait_for_event(pad, node_in_guest, "player", "the hidraw device delivers all input")


async def test_a_gamepad_with_a_hidraw_device_switches_off_when_it_is_idle(stage, programs_image):
    async with on_stage(stage, "dualsense") as pad:
        await pad.pair()
        await start_program(
            pad, programs_image, ["python3", "/start/whole_controller.py", "3"], HIDRAW
        )
        await wait_for_line(pad, "^attached=1")
        await pad.api.patch(PERIPHERALS, pad.name, {"spec": {"idleTimeoutSeconds": 10}})
        await wait_until_connected(pad, {"reason": "DisconnectedByRequest"})


@pytest.mark.parametrize("name", ["dualshock", "switch-pro"])
async def test_the_command_in_the_message_lets_a_pod_play_over_the_cable_until_a_block(
    stage, node_in_guest, name
):
    async with on_stage(stage, name) as pad:
        await pad.pair()
        await start_reader(pad, pad.claim_manifest())
        await pad.sleep()
        async with same_descriptors(pad):
            with on_cable(modelled(pad).model, pad.address) as wired:
                await wait_until_connected(pad, {"reason": "OnUsbCable"})
                message = condition(await pad.api.get(PERIPHERALS, pad.name), "Connected")[
                    "message"
                ]
                command = shlex.split(message.partition("run: kubectl ")[2])
                await asyncio.to_thread(node_in_guest.kubectl, *command)
                await wait_until_connected(pad, {"reason": "ConnectedByCable"})
                await pad.wait_for_device("no taint", lambda device: not taints(device))
                before = pad.button_values()
                wired.press()
                await pad.wait_for_button([*before, 1])
                await pad.api.patch(PERIPHERALS, pad.name, {"spec": {"trusted": False}})
                await wait_until_connected(pad, {"reason": "OnUsbCable"})
                await pad.wait_for_button([*before, 1, 0])
                await pad.api.patch(PERIPHERALS, pad.name, {"spec": {"trusted": True}})
                await wait_until_connected(pad, {"reason": "ConnectedByCable"})
            await pad.wake()
