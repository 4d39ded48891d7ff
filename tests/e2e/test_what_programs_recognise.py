"""Programs recognise a mirror, and number its controls, as they do with the input node."""

import asyncio
from contextlib import closing

import evdev
import pytest
from evdev import ecodes
from uinputrelay import DesiredPeripheral, DesiredState

from harness.bluetooth import inputs
from harness.bluetooth.controllers import Modelled
from harness.bluetooth.controllers.models import MODELS
from harness.scenario.relay import running_relay
from harness.scenario.waiting import until

pytestmark = [pytest.mark.lab, pytest.mark.timeout(240)]
BUS_VIRTUAL = 6
# How each program orders the codes of buttons, as ranges. SDL: src/joystick/linux/SDL_sysjoystick.c.
# RetroArch: input/drivers_joypad/udev_joypad.c. joydev: drivers/input/joydev.c.
NUMBERING = {
    "SDL": (range(0x120, 0x2FF), range(0x120)),
    "RetroArch": (range(103, 109), range(0x100, 0x2FF), range(103), range(109, 0x100)),
    "joydev": (range(0x120, 0x300), range(0x100, 0x120)),
}
# Their keys that type have a mirror of their own, so their other keys move up.
OTHER_NUMBERS = {name: {"SDL", "RetroArch"} for name in ("xbox-elite", "ipega")}


def facts(path):
    with closing(evdev.InputDevice(str(path))) as node:
        codes = node.capabilities(absinfo=False)
        axes = {code: node.absinfo(code) for code in codes.get(ecodes.EV_ABS, ())}
        return {
            "name": node.name,
            "bus": node.info.bustype,
            "ids": node.info[1:],
            "uniq": node.uniq,
            "props": node.input_props(),
            "keys": [code for code in codes.get(ecodes.EV_KEY, ()) if code != ecodes.KEY_UNKNOWN],
            "axes": {code: (a.min, a.max, a.flat, a.resolution) for code, a in axes.items()},
            "others": [codes.get(kind) for kind in (ecodes.EV_REL, ecodes.EV_SW, ecodes.EV_MSC)],
            "all keys": codes.get(ecodes.EV_KEY, []),
        }


def numbers(keys, ranges):
    ordered = (code for part in ranges for code in part if code in keys)
    return {code: number for number, code in enumerate(ordered)}


@pytest.mark.parametrize("name", MODELS)
async def test_a_mirror_differs_from_its_input_node_only_as_the_manual_says(
    logs, bluetoothctl, name
):
    model = MODELS[name]
    module = f"hid-{model.driver.removeprefix('hid-')}"
    assert await (await asyncio.create_subprocess_exec("modprobe", module)).wait() == 0
    async with running_relay(logs) as relay, Modelled(logs, name) as controller:
        relay.apply(DesiredState((DesiredPeripheral(controller.address),)))
        await controller.advertise()
        await bluetoothctl.pair(controller.advertised_address)
        await asyncio.to_thread(inputs.wait_for, controller.address, model.input_nodes, 30)

        async def read_mirrors():
            devices = relay.latest.peripherals if relay.latest else ()
            return [node for device in devices for node in device.nodes if node.path]

        count = model.mirrors or model.input_nodes
        mirrors = await until("the mirrors", read_mirrors, lambda m: len(m) == count, logs=logs)
        found = [(facts(node.input_path), facts(node.path)) for node in mirrors]

    for real, mirror in found[: model.input_nodes]:
        is_keyboard = mirror["bus"] == BUS_VIRTUAL
        assert mirror["uniq"] == (controller.address.lower() if is_keyboard else "")
        assert is_keyboard or mirror["bus"] == real["bus"]
        same = ("name", "ids", "props", "axes", "others")
        assert {key: mirror[key] for key in same} == {key: real[key] for key in same}
        moved = [code for _, part in found[model.input_nodes :] for code in part["keys"]]
        assert sorted(mirror["keys"] + moved) == real["keys"]
        if model.input_class == "joystick":
            other = {
                program
                for program, ranges in NUMBERING.items()
                for code, number in numbers(real["all keys"], ranges).items()
                if numbers(mirror["all keys"], ranges).get(code, number) != number
            }
            assert other == OTHER_NUMBERS.get(name, set())
