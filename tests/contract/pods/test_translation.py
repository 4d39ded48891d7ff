"""SDL sees each control of a gamepad as itself, even on the mirror of another model."""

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
    models = ("dualsense", "dualshock", "xbox-series", "xbox-elite", "xbox-one-s", "8bitdo")
    pads = {model: await modelled(stage, model) for model in models}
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
