"""RetroArch, Kodi and an SDL game get two pads with the commands that the manual prints.

One of the pads is off when the program starts.
"""

import asyncio
import re
import shlex
from functools import partial
from pathlib import Path

import pytest
import pytest_asyncio

from harness.bluetooth.controllers import DualSense
from harness.pages import ROOT, block
from harness.scenario.plugin import expect, succeed
from harness.scenario.scenario import DUALSENSE
from harness.scenario.waiting import until

from ..radio.test_shared_radio import modelled
from .test_conversion import doctor, run_as_printed
from .test_use_with_helm import DEPLOYMENTS, SECONDS, pair

pytestmark = [
    pytest.mark.cluster,
    pytest.mark.asyncio(loop_scope="module"),
    pytest.mark.timeout(1800),
]
# Seconds for which a tap holds the button, so that a program that polls sees it.
HOLD = 1.0
TURNS = ("docs/how-to/workloads.md", "Let two programs take turns")


def typed(text):
    """Return the arguments of each `kubectl bluetooth use` or `switch` in a text."""
    return [
        shlex.split(line) for line in re.findall(r"kubectl bluetooth ((?:use|switch) d.*)", text)
    ]


@pytest_asyncio.fixture(scope="module", loop_scope="module")
async def pads(stage, plugin):
    """Red is a DualSense and was paired first. Blue is an Xbox controller."""
    found = {
        "Red": await stage.controller("red", DualSense, DUALSENSE),
        "Blue": await modelled(stage, "xbox-series"),
    }
    for name, pad in found.items():
        await pair(pad)
        with plugin.start("rename", pad.address, name) as terminal:
            await succeed(terminal)
    return found


async def only_on(pads, name):
    """Return the pad with this name, which is on, and the other one, which is off."""
    (other,) = (pad for key, pad in pads.items() if key != name)
    if other.controller.usable:
        await other.sleep()
    if not pads[name].controller.usable:
        await pads[name].wake()
    return pads[name], other


async def deploy(game, name, image, script, security=None):
    """Deploy a program that has no claim. Without `security`, it runs as an ordinary user."""
    container = {
        "name": name,
        "image": image,
        "imagePullPolicy": "Never",
        "command": ["sh", "-c", f"{script} 2>&1; exec sleep infinity"],
        "env": [{"name": "HOME", "value": "/tmp"}],
        "securityContext": security or {"runAsUser": 65534, "capabilities": {"drop": ["ALL"]}},
    }
    labels = {"app": name}
    spec = {"containers": [container], "terminationGracePeriodSeconds": 1}
    template = {"metadata": {"labels": labels}, "spec": spec}
    body = {"selector": {"matchLabels": labels}, "template": template}
    metadata = {"name": name, "namespace": game.room}
    await game.client.apply(DEPLOYMENTS, {"metadata": metadata, "spec": body})


async def taps_until(game, pad, pattern):
    """Programs do not say when they begin to read, so the pad's button is tapped again and again."""

    async def tap():
        for change in (pad.controller.press, pad.controller.release):
            await change("BTN_SOUTH")
            await asyncio.sleep(HOLD)
        return game.output()

    await until(pattern, tap, partial(re.search, pattern), logs=game.logs, seconds=SECONDS)


async def test_in_retroarch_the_pad_that_is_on_is_player_1(game, pads, programs_image):
    """Only player 1 can press the button that ends RetroArch."""
    on, _ = await only_on(pads, "Blue")
    await deploy(game, "retroarch", programs_image, "sh /start/retroarch")
    await game.has_one_pod("Running")
    await game.plugin(*typed((ROOT / "README.md").read_text())[0])
    await game.has_one_pod("Running")
    await game.prints(r"Pad #1")
    ports = dict(re.findall(r"Pad #(\d) \(/dev/input/(event\d+)\)", game.output()))
    phys = Path("/sys/class/input", ports["0"], "device/phys").read_text()
    assert on.address in phys
    assert (
        re.search(rf"{on.address} connected.*?\(player (\d)\)", await game.plugin("list"))[1] == "1"
    )
    await taps_until(game, on, "ended with 0")


async def plays_through_a_sleep(game, on, off):
    await game.has_one_pod("Running")
    await game.prints(r"found \d gamepads")
    await game.presses(on, 1)
    await on.sleep()
    await on.wake()
    await off.wake()
    await game.presses(off, 2)
    await game.presses(on, 1)
    pressed = re.findall(r"player(\d) BTN_SOUTH 1", game.output())
    assert pressed == ["1", "2", "1"]
    await off.sleep()


@pytest.mark.parametrize("version", ["2", "3"])
async def test_an_sdl_game_keeps_its_players_over_a_sleep_with_and_without_the_privilege(
    game, pads, programs_image, plugin, tmp_path, version
):
    on, off = await only_on(pads, "Red")
    script = f"python3 /start/sdl.py {version}"
    await deploy(game, "game", programs_image, script, {"privileged": True})
    await game.has_one_pod("Running")
    _, for_the_game = typed(block(*TURNS, containing=" use "))
    assert "set SDL_JOYSTICK_HIDAPI=0" in await game.plugin(*for_the_game)
    await plays_through_a_sleep(game, on, off)

    (privileged,) = await doctor(plugin, tmp_path, "is privileged")
    await run_as_printed(game, privileged["command"])
    await plays_through_a_sleep(game, on, off)
    names = sorted(it["name"] for it in game.pod["spec"]["containers"][0]["env"])
    assert names == ["HOME", "PROTON_DISABLE_HIDRAW"]


async def test_kodi_and_a_game_take_turns(game, pads, large_programs_image, plugin):
    on, _ = await only_on(pads, "Red")
    for_kodi, for_the_game = typed(block(*TURNS, containing=" use "))
    to_the_game, to_kodi = typed(block(*TURNS, containing=" switch "))
    kodi_gets_it = r'BUTTON \[ 0 \] on "DualSense.*" pressed'

    async def agree(arguments, *texts):
        *questions, result = texts
        with plugin.start(*arguments, "-n", game.room) as terminal:
            for question in questions:
                await expect(terminal, rf"{question}.*\[y/N\]")
                terminal.press("y\n")
            await expect(terminal, result)
            await succeed(terminal)
        print(terminal.plain)

    await deploy(game, "kodi", large_programs_image, "sh /start/kodi")
    await game.plugin(*for_kodi)
    await game.has_one_pod("Running")
    await taps_until(game, on, kodi_gets_it)

    await deploy(game, "game", large_programs_image, "python3 /start/sdl.py 3")
    await agree(for_the_game, "share a screen with", "What is not saved", "bluetooth switch")
    await agree(to_the_game, r"Stop deployment \S+/kodi, which has Red", "/game: It has Red")
    await game.has_one_pod("Running")
    await game.prints("found 2 gamepads")
    await game.presses(on, 1)

    await agree(to_kodi, r"Stop deployment \S+/game, which has Red", "/kodi: It has Red")
    await game.has_one_pod("Running")
    await taps_until(game, on, kodi_gets_it)
