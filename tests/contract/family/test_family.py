"""A family plays in RetroArch: the first press decides who is which player, and a wish overrules it.

The tests share three paired gamepads. Each starts a game in which Red is player 1 and Blue player 2.
"""

import asyncio
import os
import re
import signal
from contextlib import suppress

import pytest
import pytest_asyncio
from bluetooth_operator.kinds.resources import PERIPHERALS

from harness.bluetooth.controllers import DualSense
from harness.bluetooth.controllers.outputs import shown_by
from harness.pages import ROOT
from harness.scenario import web
from harness.scenario.installation import OPERATOR, RELAY
from harness.scenario.phone import phone as browser
from harness.scenario.plugin import expect, succeed
from harness.scenario.programs import STILL
from harness.scenario.scenario import DOMAIN, DUALSENSE
from harness.scenario.waiting import until

from ..play.test_players import deploy, typed
from ..play.test_use_with_helm import pair
from ..radio.test_shared_radio import modelled
from .test_switched_on import LIGHTS, is_player, shows, switch_off
from .test_web_pod import page_with

pytestmark = [
    pytest.mark.cluster,
    pytest.mark.asyncio(loop_scope="module"),
    pytest.mark.timeout(1800),
]
WISH = f"{DOMAIN}/player"
# Seconds in which nobody touches a gamepad. The pause is part of a story, and waits for nothing.
CUT_SCENE = 33


class RetroArch:
    """What the game in RetroArch reads. Each press and each release has to be expected."""

    def __init__(self, game):
        self.game = game
        self._expected = []

    async def starts(self):
        await self.game.has_one_pod("Running")
        await self.game.prints("the game has begun|ended with")
        assert "ended with" not in self.game.output(), self.game.output()
        self._expected = []

    async def reads(self, *changes):
        """Wait for further changes, each a player and the value of the button, and for no others."""
        self._expected += changes

        def is_complete(found):
            return len(found) >= len(self._expected)

        found = await until(f"{changes}", self._changes, is_complete, logs=self.game.logs)
        assert found == self._expected

    async def reads_in_any_order(self, *changes):
        """Wait for changes that can fall into one frame of the game."""
        known = len(self._expected)

        def is_complete(found):
            return len(found) >= known + len(changes)

        found = await until(f"{changes}", self._changes, is_complete, logs=self.game.logs)
        assert sorted(found[known:]) == sorted(changes)
        self._expected += found[known:]

    async def has_players(self, *players):
        """Let each gamepad press its button in turn. It rumbles meanwhile, and no other one does."""
        for pad, number in players:
            await pad.controller.press("BTN_SOUTH")
            await self.reads((number, 1))
            await shows(pad, "motors", any)
            others = (other for other, _ in players if other is not pad)
            assert not [it.name for it in others if any(shown_by(it.controller.outputs).motors)]
            await pad.controller.release("BTN_SOUTH")
            await self.reads((number, 0))
            await shows(pad, "motors", STILL.__eq__)

    async def lists(self, *players):
        for pad, number in players:
            await is_player(pad, number)
        listed = await self.game.plugin("list")
        for pad, number in players:
            assert re.search(rf"{pad.address} connected.*?\(player (\d)\)", listed)[1] == str(
                number
            )

    async def _changes(self):
        found = re.findall(r"player(\d) BTN_SOUTH (\d)", self.game.output())
        return [(int(player), int(value)) for player, value in found]


@pytest_asyncio.fixture(scope="module", loop_scope="module")
async def pads(stage, client):
    """Red is a DualSense, Blue an Xbox controller and Green a DualShock 4, paired in this order."""
    found = {
        "Red": await stage.controller("red", DualSense, DUALSENSE),
        "Blue": await modelled(stage, "xbox-series"),
        "Green": await modelled(stage, "dualshock"),
    }
    for name, pad in found.items():
        await pair(pad)
        await client.patch(PERIPHERALS, pad.name, {"spec": {"alias": name}})
    return tuple(found.values())


@pytest_asyncio.fixture(loop_scope="module")
async def retroarch(game, pads, programs_image):
    """RetroArch has got the gamepads with the command of the README. Green is off."""
    red, blue, green = pads
    await switch_off(green)
    await switch_on(red, blue)
    await deploy(game, "retroarch", programs_image, "sh /start/retroarch-game")
    await game.has_one_pod("Running")
    await game.plugin(*typed((ROOT / "README.md").read_text())[0])
    running = RetroArch(game)
    await running.starts()
    await running.has_players((red, 1), (blue, 2))
    yield running
    # The next pod would keep the order of the gamepads that are on.
    await switch_off(*pads)


async def switch_on(*pads):
    for pad in pads:
        if not pad.controller.usable:
            await pad.wake()


async def drop_out(*pads):
    """Let the links time out, as with an empty battery or out of range."""
    for pad in pads:
        await pad.controller.vanish()
    for pad in pads:
        await pad.wait_for_device(
            "the end of the connection", lambda it: it["attributes"]["connected"] == {"bool": False}
        )


async def has_no_wish(pad):
    await pad.wait_for(
        "the end of the wish",
        PERIPHERALS,
        pad.name,
        lambda it: WISH not in it["metadata"].get("annotations", {}),
    )


async def pair_as_guest(plugin, friend):
    with plugin.start("pair", "-n", friend.namespace) as terminal:
        await expect(terminal, "The window closes in")
        await friend.controller.advertise()
        terminal.press((await expect(terminal, rf"(?:HEARD|ago) (\w) [^:]*{friend.address}"))[1])
        await expect(terminal, "Give it a name")
        terminal.press("\n")
        await expect(terminal, r"Press a button on it to join \S+/retroarch as a guest")
        await succeed(terminal)
    assert "restart" not in terminal.plain.lower()


async def test_nobody_is_swapped_in_a_game_and_a_spare_gamepad_becomes_player_1(
    retroarch, game, pads, stage, plugin
):
    red, blue, green = pads

    # Player 1's battery is empty, and player 2 plays on and later drops out for a moment.
    await drop_out(red)
    await retroarch.has_players((blue, 2))
    await asyncio.sleep(CUT_SCENE)
    await drop_out(blue)
    await switch_on(blue)
    await retroarch.has_players((blue, 2))
    await switch_on(red)
    await retroarch.has_players((red, 1), (blue, 2))

    # Both drop out and return. After a cut scene, player 2 presses first.
    await drop_out(red, blue)
    await switch_on(blue, red)
    await asyncio.sleep(CUT_SCENE)
    await retroarch.has_players((blue, 2), (red, 1))

    # After a break they switch on in the right order and wait, and player 2 presses first.
    await switch_off(red, blue)
    await switch_on(red, blue)
    await shows(red, "leds", LIGHTS[1].__eq__)
    await asyncio.sleep(CUT_SCENE)
    await retroarch.has_players((blue, 2), (red, 1))

    # The spare gamepad replaces the one whose battery is empty.
    await drop_out(red)
    await switch_on(green)
    await retroarch.has_players((green, 1), (blue, 2))
    await retroarch.lists((green, 1), (blue, 2))

    # Green and Red play, against the order of their pairing, and a friend takes Blue's place.
    await switch_off(blue)
    await switch_on(red)
    await retroarch.has_players((red, 2), (green, 1))
    friend = await stage.controller("friend", DualSense, DUALSENSE)
    await pair_as_guest(plugin, friend)
    await retroarch.has_players((friend, 3), (red, 2), (green, 1))

    # A restart keeps all three players.
    await game.kubectl("rollout", "restart", "deployment/retroarch")
    await retroarch.starts()
    await retroarch.has_players((friend, 3), (red, 2), (green, 1))
    await game.kubectl("delete", "deployments", "--all")
    await stage.without_pods()
    await friend.unpair()


async def test_the_command_exchanges_two_players_and_a_wish_outlasts_a_kill(
    retroarch, game, pads, product
):
    red, blue, _ = pads

    # Red holds its button. Player 1 lets go of it, and nothing rumbles on for it.
    await red.controller.press("BTN_SOUTH")
    await retroarch.reads((1, 1))
    await game.plugin("player", "Blue", "1")
    await retroarch.reads_in_any_order((1, 0), (2, 1))
    await red.controller.release("BTN_SOUTH")
    await retroarch.reads((2, 0))
    for pad in (red, blue):
        await shows(pad, "motors", STILL.__eq__)
    await retroarch.has_players((red, 2), (blue, 1))
    await shows(red, "leds", LIGHTS[2].__eq__)
    await retroarch.lists((blue, 1), (red, 2))
    await has_no_wish(blue)

    # The process is stopped first, so that it cannot finish the wish before it is killed.
    for process, first, second in (
        ((OPERATOR, "operator", "bluetooth-opera"), red, blue),
        ((RELAY, "relay", "uinputrelay"), blue, red),
    ):
        pid = await product.process_id(*process)
        os.kill(pid, signal.SIGSTOP)
        try:
            await game.client.patch(
                PERIPHERALS, first.name, {"metadata": {"annotations": {WISH: "1"}}}
            )
        finally:
            with suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)
        await has_no_wish(first)
        await is_player(first, 1)
        await retroarch.has_players((second, 2), (first, 1))

    # No wish is left that could overrule the first press.
    await switch_off(red, blue)
    await switch_on(red)
    await retroarch.has_players((red, 1))
    await switch_on(blue)
    await retroarch.has_players((blue, 2), (red, 1))
    await shows(red, "leds", LIGHTS[1].__eq__)


@pytest.fixture(scope="module")
def url(node_in_guest, adapter, tmp_path_factory):
    """The page, with nothing in `web.allow`."""
    yield from page_with("", node_in_guest, adapter, tmp_path_factory)


async def test_a_tap_on_the_phone_exchanges_a_dualsense_and_an_xbox_controller(
    url, retroarch, pads, client, node_in_guest, large_programs_image, product
):
    red, blue, _ = pads
    node = node_in_guest
    link = await asyncio.to_thread(web.invite, node.kubeconfig, "Anna", url, node.folders.binaries)
    async with browser(client, "default", large_programs_image, product.logs) as phone:
        await phone.open(link)
        await phone.tap("Log in")
        await phone.tap("Blue")
        await phone.sees(r"Blue\s.*Player 2.*Used by")
        await phone.tap("Player 1")
        await is_player(blue, 1)
        await retroarch.has_players((red, 2), (blue, 1))
        await shows(red, "leds", LIGHTS[2].__eq__)
        await has_no_wish(blue)
        await phone.tap("Controllers")
        await phone.sees(r"Blue\s[^\d]*Player 1")
        await phone.sees(r"Red\s[^\d]*Player 2")
