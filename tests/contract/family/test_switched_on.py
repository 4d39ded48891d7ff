"""The first press takes the lowest free player, in RetroArch and for SDL."""

import re

import pytest
import pytest_asyncio
from bluetooth_operator.kinds.resources import PERIPHERALS
from draplugin.kube import PODS, RESOURCECLAIMS

from harness.bluetooth.controllers import DualSense
from harness.bluetooth.controllers.outputs import shown_by
from harness.pages import ROOT
from harness.scenario.installation import RELAY
from harness.scenario.scenario import DUALSENSE
from harness.scenario.waiting import until

from ..play.test_players import deploy, taps_until, typed
from ..play.test_use_with_helm import SECONDS, pair
from ..radio.test_shared_radio import modelled

pytestmark = [
    pytest.mark.cluster,
    pytest.mark.asyncio(loop_scope="module"),
    pytest.mark.timeout(1800),
]
LIGHTS = {1: (3,), 2: (2, 4)}


async def paired(stage, *pads):
    """Pair these gamepads in this order, and no others. Only the first stays on."""
    await stage.empty()
    for pad in pads:
        await pair(pad)
    await switch_off(*pads[1:])
    return pads


async def switch_off(*pads):
    for pad in pads:
        if pad.controller.usable:
            await pad.sleep()


@pytest_asyncio.fixture(loop_scope="module")
async def dualsenses(stage):
    pads = [await stage.controller(name, DualSense, DUALSENSE) for name in ("red", "blue")]
    return await paired(stage, *pads)


async def is_player(pad, number):
    await pad.wait_for(
        f"player {number}", PERIPHERALS, pad.name, lambda it: it["status"].get("player") == number
    )


async def shows(pad, what, expected):
    async def look():
        return getattr(shown_by(pad.controller.outputs), what)

    await until(f"its {what}", look, expected, logs=pad.logs, seconds=SECONDS)


async def start_game(game, image, script, count, *options):
    await deploy(game, "game", image, script)
    await game.has_one_pod("Running")
    said = await game.plugin("use", "deployment/game", "--players", str(count), *options)
    await game.has_one_pod("Running")
    await game.prints(f"found {count} gamepads")
    return said


async def exchanged(game, image, first, second):
    """Start a game in which the second gamepad then takes over from the first."""
    assert "at its first press" in await start_game(game, image, "python3 /start/sdl.py 3", 2)
    await game.presses(first, 1)
    await first.sleep()
    await second.wake()
    await game.presses(second, 1)
    await first.wake()
    await game.presses(first, 2)


@pytest.mark.parametrize("model", ["dualsense", "xbox-series"])
async def test_in_retroarch_player_2_of_yesterday_is_player_1(game, stage, programs_image, model):
    """Only player 1 can press the button that ends RetroArch."""
    red = await stage.controller("red", DualSense, DUALSENSE)
    red, other = await paired(stage, red, await modelled(stage, model))
    await other.wake()
    await deploy(game, "retroarch", programs_image, "sh /start/retroarch")
    await game.has_one_pod("Running")
    await game.plugin(*typed((ROOT / "README.md").read_text())[0])
    await game.has_one_pod("Running")
    await game.prints(r"Pad #1")
    await is_player(other, 2)
    await switch_off(red, other)
    assert "ended with" not in game.output()
    await other.wake()
    await taps_until(game, other, "ended with 0")
    assert re.search(rf"{other.address} connected[^(]*\(player 1\)", await game.plugin("list"))


async def test_all_follows_the_player_and_no_other_pod_reads_the_wrong_gamepad(
    game, dualsenses, programs_image, product, stage
):
    red, blue = dualsenses
    await exchanged(game, programs_image, red, blue)
    for pad, number in ((blue, 1), (red, 2)):
        await is_player(pad, number)
        await shows(pad, "leds", LIGHTS[number].__eq__)
    await blue.controller.press("BTN_SOUTH")
    await shows(blue, "motors", any)
    assert not any(shown_by(red.controller.outputs).motors)
    await product.kill_process(RELAY, "relay", "uinputrelay")
    await blue.controller.release("BTN_SOUTH")
    await shows(blue, "motors", (0, 0).__eq__)
    await game.presses(red, 2)

    # A watcher reads only its own gamepad, which therefore returns to its own mirror.
    claim = red.claim_manifest()
    claim["spec"]["devices"]["requests"][0]["exactly"]["adminAccess"] = True
    await game.client.create(RESOURCECLAIMS, claim)
    await game.client.create(PODS, red.pod_manifest())
    await red.wait_until_running()
    await game.presses(blue, 2)
    await game.presses(red, 1)
    await red.wait_for_button([1, 0])
    await game.kubectl("delete", "pod/player", "resourceclaim/pad")

    # A blocked gamepad counts as off.
    await blue.sleep()
    await game.plugin("block", red.address)
    await blue.wake()
    await game.presses(blue, 1)
    await game.plugin("unblock", red.address)

    # The claim ends while they are exchanged, and the next pod gets only one of them.
    await game.kubectl("delete", "deployments", "--all")
    await stage.without_pods()
    await red.wake()
    await red.start_pod()
    await blue.controller.tap("BTN_SOUTH")
    await red.press()
    assert red.button_values() == [1, 0]


async def test_an_unpairing_ends_although_the_gamepads_are_exchanged(
    game, dualsenses, programs_image
):
    """The unpairing waits for the end of the pod, and the next pod has only Blue."""
    red, blue = dualsenses
    await exchanged(game, programs_image, red, blue)
    await game.client.delete(PERIPHERALS, red.name)
    await red.controller.wait_connected(False)
    await game.kubectl("delete", "pods", "--all", "--wait=false")
    await red.wait_until_gone("Red is unpaired", PERIPHERALS, red.name)
    await game.restarts_with(blue)


async def test_the_successor_of_a_deleted_pod_gets_the_gamepad_that_is_on(
    game, dualsenses, programs_image
):
    red, _ = dualsenses
    await start_game(game, programs_image, "python3 /start/sdl.py 3", 1)
    for _ in range(2):
        await game.kubectl("delete", "pods", "--all", "--wait=false")
        await game.restarts_with(red)


async def test_with_fixed_order_each_gamepad_keeps_its_player(game, dualsenses, programs_image):
    red, blue = dualsenses
    said = await start_game(game, programs_image, "python3 /start/sdl.py 3", 2, "--fixed-order")
    assert "first press" not in said
    await red.sleep()
    await blue.wake()
    await game.presses(blue, 2)
