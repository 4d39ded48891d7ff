"""RetroArch, Kodi and an SDL game get two pads with the commands that the manual prints.

At least one of the pads is off when the program starts.
"""

import asyncio
import html
import re
import shlex
from functools import partial
from pathlib import Path

import pytest
import pytest_asyncio
from bluetooth_operator.kinds.resources import PERIPHERALS
from draplugin.kube import PODS

from harness.bluetooth.controllers import DualSense
from harness.cluster.plugin import new_namespace
from harness.pages import ROOT, block
from harness.scenario.installation import OPERATOR
from harness.scenario.plugin import expect, succeed
from harness.scenario.scenario import DUALSENSE, condition
from harness.scenario.waiting import until

from ..family.test_web_pod import page_with, phone  # noqa: F401 - phone is a fixture
from ..radio.test_shared_radio import modelled
from .test_conversion import doctor, run_as_printed
from .test_use_with_helm import DEPLOYMENTS, SECONDS, Game, pair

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


@pytest.fixture(scope="module")
def url(node_in_guest, adapter, tmp_path_factory):
    yield from page_with("restart,play", node_in_guest, adapter, tmp_path_factory)


@pytest_asyncio.fixture(loop_scope="module")
async def kodi(game, stage, client, node_in_guest, plugin):
    """The only Deployment of a second namespace."""
    with new_namespace(node_in_guest.kubeconfig) as name:
        made = Game(stage, client, name, node_in_guest, plugin)
        yield made
        await made.kubectl("delete", "deployments", "--all")


@pytest_asyncio.fixture(loop_scope="module")
async def switch_pro(stage, pads, the_remote):
    """A friend's Switch Pro. It was used after a second friend's gamepad, and all devices are off."""
    for pad in pads.values():
        if pad.controller.usable:
            await pad.sleep()
    others = the_remote, await modelled(stage, "dualshock"), await modelled(stage, "switch-pro")
    for device in others:
        await pair(device)
        await device.sleep()
    yield others[-1]
    for device in others:
        await device.unpair()


async def agree(plugin, program, arguments, *texts):
    """Run a command, and answer each question with yes. The last text is its result."""
    *questions, result = texts
    with plugin.start(*arguments, "-n", program.room, f"--timeout={SECONDS:.0f}") as terminal:
        for question in questions:
            await expect(terminal, rf"{question}.*\[y/N\]")
            terminal.press("y\n")
        # The wait for a text is shorter than the command's --timeout. The wait for its end is not.
        await succeed(terminal)
        await expect(terminal, result)
    print(terminal.plain)


async def tap_play(phone, program, name, closes):  # noqa: F811
    path = f"/programs/{program.room}.deployment.{name}"
    asked = await phone.sees(path, rf'(?s)This closes {closes}\..*name="closes" value="([^"]*)"')
    result = await phone.post(path, closes=html.unescape(asked[1]))
    await phone.sees(result, f"{name} is running")


async def has_devices(program, *devices):
    names = "-o=jsonpath={.items[*].status.allocation.devices.results[*].device}"
    allocated = await program.kubectl("get", "resourceclaims", names)
    assert sorted(allocated.split()) == sorted(device.name for device in devices)


async def plays_alone(program, closed, *devices):
    await program.has_one_pod("Running")
    await has_devices(program, *devices)
    assert await closed.client.list(PODS, closed.room) == []


async def reboot(game, product):
    """Reboot the node, and wait until the game runs again, in the same pod or in another one."""

    def container(pod):
        return pod["status"].get("containerStatuses", [{}])[0]

    def has_started(pods):
        is_new = len(pods) == 1 and container(pods[0]).get("containerID") != ended
        return is_new and "running" in container(pods[0]).get("state", {})

    ended = container(game.pod)["containerID"]
    operator = await product.container(OPERATOR, "operator")
    await asyncio.to_thread(game.node.reboot)
    await product.wait_until_restarted(OPERATOR, operator)
    look = partial(game.client.list, PODS, game.room)
    (game.pod,) = await until("the game", look, has_started, logs=game.logs, seconds=SECONDS)


async def test_kodi_and_a_game_share_a_television_in_a_family_with_absent_friends(
    phone,  # noqa: F811
    switch_pro,
    kodi,
    game,
    pads,
    the_remote,
    large_programs_image,
    plugin,
    product,
):
    red, blue = pads["Red"], pads["Blue"]
    for_kodi, for_the_game = typed(block(*TURNS, containing=" use "))
    to_the_game, to_kodi = typed(block(*TURNS, containing=" switch "))
    await deploy(kodi, "kodi", large_programs_image, "sh /start/kodi")
    await agree(plugin, kodi, ["use", "deployment/kodi", "--preset=kiosk"], "/kodi: It has")
    await deploy(game, "game", large_programs_image, "python3 /start/sdl.py 3")
    promise = "can take the place of one that is off.*/game: It has"
    await agree(plugin, game, [*for_the_game, "--screen=tv"], promise)
    await game.has_one_pod("Running")
    await has_devices(game, red, blue)

    # Kodi's remote does not keep a guest away.
    await has_devices(kodi, the_remote)
    await game.prints("found 2 gamepads")
    await switch_pro.wake()
    await switch_pro.wait_for(
        "a loan",
        PERIPHERALS,
        switch_pro.name,
        lambda it: condition(it, "Guest").get("reason") == "Ready",
    )
    await game.presses(switch_pro, 1)
    await switch_pro.sleep()

    questions = "share a screen with", "What is not saved"
    await agree(plugin, kodi, for_kodi, *questions, "bluetooth switch")
    await agree(plugin, kodi, to_kodi, r"Stop deployment \S+/game", "/kodi: It has")
    await plays_alone(kodi, game, red, blue)
    await red.wake()
    await taps_until(kodi, red, r'BUTTON \[ 0 \] on "DualSense.*" pressed')
    await red.sleep()

    # Both friends' gamepads are free, and were used after Blue.
    await agree(plugin, game, to_the_game, r"Stop deployment \S+/kodi", "/game: It has")
    await plays_alone(game, kodi, red, blue)
    await tap_play(phone, kodi, "kodi", closes="game")
    await plays_alone(kodi, game, red, blue)
    await tap_play(phone, game, "game", closes="kodi")
    await plays_alone(game, kodi, red, blue)

    await reboot(game, product)
    await blue.wake()
    await game.presses(blue, 1)
    await game.kubectl("delete", "roles,rolebindings", "--all")
