"""Programs see each control of a gamepad as itself, even on the mirror of another model."""

import inspect
import re
import shlex
from functools import partial

import pytest

from harness.scenario import sdl_controls
from harness.scenario.waiting import until

from ..family.test_switched_on import is_player, paired, start_game
from ..radio.test_shared_radio import modelled

pytestmark = [
    pytest.mark.cluster,
    pytest.mark.asyncio(loop_scope="module"),
    pytest.mark.timeout(1800),
]
MODELS = (
    "dualsense",
    "dualshock",
    "xbox-series",
    "xbox-elite",
    "xbox-one-s",
    "8bitdo",
    "switch-pro",
)
# The bindings of retroarch-joypad-autoconfig, in udev/Nintendo Switch Pro Controller.cfg and
# udev/8BitDo_SN30_Pro+_BT_X.cfg.
D_PAD = "up=h0up down=h0down left=h0left right=h0right"
PROFILES = {
    "switch-pro": f"b=0 a=1 x=2 y=3 l=5 r=6 l2=7 r2=8 select=9 start=10 l3=12 r3=13 {D_PAD}",
    "8bitdo": f"b=0 a=1 y=2 x=3 l=4 r=5 select=6 start=7 l3=8 r3=9 l2=+2 r2=+5 {D_PAD}",
}
# RetroArch's name for each control, in the order of `each_control`; "-" for one that is left out.
# The Switch Pro's order is that of JC_BTN_* in hid-nintendo.c, and its labels are RetroArch's.
CONTROLS = {
    "switch-pro": "y x b a r r2 select start r3 l3 - - down up right left l l2",
    "8bitdo": "b a y x l r select start l3 r3 - - - - - - - - l2 r2 up - right - down - left",
}


async def controls_for_sdl(game, pad):
    """Operate each control of a gamepad, and return the names that SDL reports, in their order."""
    controller = pad.controller
    reports = controller.model.reports
    # The button is held, because a short press can be lost right after the connection.
    start = len(game.output())

    async def look():
        return re.findall(r"player\d \S+", game.output()[start:])

    await controller.press("BTN_SOUTH")
    assert await until("the first press", look, bool, logs=game.logs) == ["player1 a"]
    await controller.release("BTN_SOUTH")
    start = len(game.output())
    for report in reports:
        for data in report.each_control():
            await controller.send(data)
            await controller.send(report.at_rest())
    for _ in range(3):  # marks the end
        await controller.press("BTN_SOUTH")
        await controller.release("BTN_SOUTH")
    names = await until("the end", look, lambda it: it[-3:] == ["player1 a"] * 3, logs=game.logs)
    return list(dict.fromkeys(names))


async def test_sdl_sees_each_control_of_each_model_as_itself_on_every_mirror(
    game, stage, programs_image
):
    pads = {model: await modelled(stage, model) for model in MODELS}
    await paired(stage, *pads.values())
    program = f"python3 -c {shlex.quote(inspect.getsource(sdl_controls))}"
    await start_game(game, programs_image, program, len(pads))
    seen = {}
    for mirror, owner in pads.items():
        if seen:
            await owner.wake()
            await game.kubectl("delete", "pods", "--all")
            await game.has_one_pod("Running")
            await game.prints(f"found {len(pads)} gamepads")
        for model in (mirror, *(other for other in pads if other != mirror)):
            if not pads[model].controller.usable:
                await pads[model].wake()
            seen[model, mirror] = await controls_for_sdl(game, pads[model])
            await is_player(pads[model], 1)
            await pads[model].sleep()
    for (model, mirror), names in seen.items():
        own = seen[model, model]
        assert len(own) >= 25, (model, own)
        without_share = partial(filter, "player1 misc1".__ne__)
        assert list(without_share(names)) == list(without_share(own)), (model, mirror)


def profile_script(name, model):
    """Return the shell command that writes RetroArch's profile for a model."""
    settings = {"driver": "udev", "device": model.name}
    for binding in PROFILES[name].split():
        control, value = binding.split("=")
        settings[f"{control}_{'axis' if value.startswith('+') else 'btn'}"] = value
    text = "\n".join(f'input_{key} = "{value}"' for key, value in settings.items())
    return f"echo {shlex.quote(text)} >/tmp/profiles/udev/{name}.cfg"


async def test_a_switch_pro_and_another_model_keep_their_buttons_in_retroarch_and_sdl_2(
    game, stage, programs_image
):
    pads = {name: await modelled(stage, name) for name in ("8bitdo", "switch-pro")}
    await paired(stage, *pads.values())
    script = [
        "mkdir -p /tmp/profiles/udev",
        *(profile_script(name, pad.controller.model) for name, pad in pads.items()),
        "(python3 /start/sdl.py 2 | sed -u 's/^player/SDL player/' &)",
        "sh /start/retroarch-game",
    ]
    await start_game(game, programs_image, "; ".join(script), 2)
    await game.prints("the game has begun")
    await pads["8bitdo"].sleep()
    expected = []

    async def look():
        return re.findall(r"port (\d) presses (\w+)", game.output())

    # Each gamepad gets the mirror of the other.
    for player, name in (("1", "switch-pro"), ("2", "8bitdo")):
        await pads[name].wake()
        controller = pads[name].controller
        report = controller.model.reports[0]
        for control, data in zip(CONTROLS[name].split(), report.each_control(), strict=False):
            if control == "-":
                continue
            await controller.send(data)
            expected.append((player, control))
            found = await until(control, look, lambda it: len(it) >= len(expected), logs=game.logs)
            assert found == expected
            if control == "b":  # the bottom button, which is the only one that sdl.py reads
                await game.prints(f"SDL player{player} BTN_SOUTH 1")
            await controller.send(report.at_rest())
        assert game.output().count(f"SDL player{player} BTN_SOUTH 1") == 1
