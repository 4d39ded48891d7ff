"""A gamepad that no claim has joins a running RetroArch as a guest, and the pod stays the same.

The tests share the paired gamepad Red. Each pairs a further gamepad, and unpairs it at its end.
"""

import asyncio
import re
import time

import pytest
import pytest_asyncio
from bluetooth_operator.kinds.resources import PERIPHERALS
from draplugin.kube import PODS, RESOURCECLAIMS

from harness.bluetooth.controllers import DualSense
from harness.scenario import web
from harness.scenario.installation import OPERATOR, RELAY
from harness.scenario.memory import read_memory, read_peak
from harness.scenario.phone import phone as browser
from harness.scenario.scenario import DUALSENSE, condition
from harness.scenario.waiting import until

from ..play.test_players import deploy
from ..play.test_use_with_helm import pair
from ..radio.test_shared_radio import modelled
from .test_family import RetroArch, drop_out, has_no_wish, pair_as_guest, switch_on
from .test_play import pair_on_the_page
from .test_switched_on import LIGHTS, is_player, shows
from .test_web_pod import page_with

pytestmark = [
    pytest.mark.cluster,
    pytest.mark.asyncio(loop_scope="module"),
    pytest.mark.timeout(1800),
]


@pytest_asyncio.fixture(loop_scope="module")
async def red(stage, the_gamepad):
    return await stage.connected(the_gamepad)


@pytest_asyncio.fixture(loop_scope="module")
async def friend(stage, request):
    """A DualSense that the node has never seen, so that no claim has had it recently."""
    pad = await stage.controller(request.node.name, DualSense, DUALSENSE)
    yield pad
    await pad.unpair()


@pytest.fixture(scope="module")
def url(node_in_guest, adapter, tmp_path_factory):
    """The page, which would be allowed to offer a restart."""
    yield from page_with("restart", node_in_guest, adapter, tmp_path_factory)


async def start(game, image, red, *options):
    """Start RetroArch with these options of `use`, and let Red play alone."""
    await deploy(game, "retroarch", image, "sh /start/retroarch-game")
    await game.has_one_pod("Running")
    await game.plugin("use", "deployment/retroarch", *options)
    retroarch = RetroArch(game)
    await retroarch.starts()
    await retroarch.has_players((red, 1))
    return retroarch


async def has_reason(pad, reason):
    """Wait until the condition Guest has this reason."""
    await pad.wait_for(
        f"Guest with the reason {reason}",
        PERIPHERALS,
        pad.name,
        lambda it: condition(it, "Guest").get("reason") == reason,
    )


async def remark(game, pad):
    """Return what `list` says in brackets about the gamepad's part in RetroArch."""
    listed = await game.plugin("list")
    return re.search(rf"{pad.address} connected[^(]*/retroarch \(([^)]*)\)", listed)[1]


async def is_ignored(retroarch, pad, red):
    """Hold the gamepad's button while Red plays. RetroArch has to read only Red."""
    await pad.controller.press("BTN_SOUTH")
    await retroarch.has_players((red, 1))
    await pad.controller.release("BTN_SOUTH")


async def outlasts_kills(retroarch, friend, red, product):
    """The guest chooses player 3, because it would become player 2 if it had to join again."""
    await retroarch.game.plugin("player", friend.address, "3")
    await has_no_wish(friend)
    operator = await product.kill(OPERATOR, "operator")
    await retroarch.has_players((friend, 3), (red, 1))
    await product.wait_until_restarted(OPERATOR, operator)
    await retroarch.has_players((friend, 3), (red, 1))
    await product.kill_process(RELAY, "relay", "uinputrelay")
    await retroarch.has_players((friend, 3), (red, 1))
    await product.replace_pod(RELAY)
    await retroarch.has_players((friend, 3), (red, 1))
    await is_player(friend, 3)


async def yields_to_a_claim(retroarch, friend, red):
    """A pod claims the guest while its button is down. The loan returns after a minute."""
    await friend.controller.press("BTN_SOUTH")
    await retroarch.reads((3, 1))
    began = time.monotonic()
    await friend.start_pod()
    print(f"The pod that claims the guest reads it after {time.monotonic() - began:.1f} s")
    await retroarch.reads((3, 0))
    await friend.controller.release("BTN_SOUTH")
    await is_ignored(retroarch, friend, red)
    # The pod may also have read the release of the button that was down before its start.
    await friend.wait_for_output("a press", lambda _: friend.button_values()[-2:] == [1, 0])
    await retroarch.game.kubectl("delete", "pod/player", "resourceclaim/pad")
    await has_reason(friend, "RecentlyClaimed")
    await is_ignored(retroarch, friend, red)
    await has_reason(friend, "Ready")


async def is_blocked_and_unpaired(retroarch, friend, red):
    """Each command releases the button that the guest holds."""
    game = retroarch.game
    await friend.controller.press("BTN_SOUTH")
    await retroarch.reads((2, 1))
    assert "keeps running" in await game.plugin("block", friend.address)
    await retroarch.reads((2, 0))
    await has_reason(friend, "Unavailable")
    await friend.controller.release("BTN_SOUTH")
    await game.plugin("unblock", friend.address)
    await friend.wake()
    await has_reason(friend, "Ready")

    await friend.controller.press("BTN_SOUTH")
    await retroarch.reads((2, 1))
    said = await game.plugin("unpair", friend.address, "--force")
    assert "keeps running without this guest" in said
    await retroarch.reads((2, 0))
    await retroarch.has_players((red, 1))


# This test is the first, so that the operator has seen no claim with guests before it.
async def test_a_guest_outlasts_kills_and_yields_to_a_claim_a_block_and_an_unpairing(
    red, friend, game, programs_image, product
):
    async def print_memory(moment):
        shared = (await product.proportional_memory())["operator"]
        own = (await product.memory())["operator"].unreclaimable
        print(f"The operator {moment}: PSS {shared:.1f} MiB, unreclaimable {own:.1f} MiB")

    # The block keeps the gamepad out of the game's claim.
    await pair(friend)
    await game.plugin("block", friend.address)
    await red.start_pod()
    await red.press()
    await print_memory("with a claim that takes no guests")
    await red.end_pod()
    retroarch = await start(game, programs_image, red, "--players=3", "--keep-room")
    await game.plugin("unblock", friend.address)
    await friend.wake()
    await has_reason(friend, "Ready")
    await retroarch.has_players((friend, 2), (red, 1))
    await print_memory("while a guest plays")

    await outlasts_kills(retroarch, friend, red, product)
    await yields_to_a_claim(retroarch, friend, red)
    await is_blocked_and_unpaired(retroarch, friend, red)


async def test_a_new_gamepad_replaces_an_empty_one_until_that_returns(
    red, friend, game, programs_image, plugin
):
    retroarch = await start(game, programs_image, red, "--players=2")
    await drop_out(red)
    await pair_as_guest(plugin, friend)
    await retroarch.has_players((friend, 1))
    await shows(friend, "leds", LIGHTS[1].__eq__)
    await is_player(friend, 1)
    assert await remark(game, friend) == "guest, player 1"

    # Only a press takes the player back.
    await switch_on(red)
    await retroarch.has_players((friend, 1))
    assert await remark(game, red) == "press a button"
    await retroarch.has_players((red, 1))
    await shows(red, "leds", LIGHTS[1].__eq__)
    await shows(friend, "leds", ().__eq__)
    await has_reason(friend, "Waiting")
    assert await remark(game, friend) == "guest, waits"
    await is_ignored(retroarch, friend, red)


async def test_a_friend_pairs_on_the_phone_and_is_player_2(
    url, red, friend, game, client, node_in_guest, large_programs_image, product
):
    node = node_in_guest
    retroarch = await start(game, large_programs_image, red, "--players=2", "--keep-room")
    link = await asyncio.to_thread(web.invite, node.kubeconfig, "Anna", url, node.folders.binaries)
    async with browser(client, "default", large_programs_image, product.logs) as phone:
        await phone.open(link)
        await phone.tap("Log in")
        await phone.sees("Your controllers")
        await pair_on_the_page(phone, friend)
        invitation = await phone.sees("Press a button on it to join retroarch as a guest")
        await retroarch.has_players((friend, 2), (red, 1))
        result = await phone.sees("It is player 2 in retroarch, as a guest")
    assert "restart" not in (invitation + result).lower()
    for pad, number in ((red, 1), (friend, 2)):
        await shows(pad, "leds", LIGHTS[number].__eq__)
    assert await remark(game, friend) == "guest, player 2"

    def events():
        selector = f"--field-selector=reason=Lent,involvedObject.name={friend.name}"
        notes = "-o=jsonpath={.items[*].message}"
        return game.kubectl("get", "events", "--all-namespaces", selector, notes)

    pod = game.pod["metadata"]["name"]
    await until("an Event that names the pod", events, lambda it: pod in it, logs=game.logs)


async def test_an_xbox_controller_takes_the_vacant_player_of_a_dualsense(
    red, stage, game, programs_image
):
    retroarch = await start(game, programs_image, red, "--players=2", "--keep-room")
    xbox = await modelled(stage, "xbox-series")
    await pair(xbox)
    await has_reason(xbox, "Ready")
    await retroarch.has_players((xbox, 2), (red, 1))
    await xbox.unpair()


def copies(name, count):
    return f"[{','.join([name] * count)}]"


def chain(length):
    return "device.attributes['d']" + ".?x.orValue(dyn({}))" * length + " != dyn(1)"


LONG_TEXT = f"'{'a' * 40}'.replace('a', '{'b' * 1000}')"
# Selectors that the API server accepts. A request has room for only some of them.
HOSTILE = (
    [
        'timestamp("2020-01-01T00:00:00Z").getHours("+24:00") >= 0',
        'timestamp("0001-01-01T00:00:00Z").getHours("-01:00") >= 0',
        f'int("{"0" * 4400}1") == 1',
        (
            f"cel.bind(s, {LONG_TEXT}, cel.bind(a, {copies('s', 60)},"
            f" '%s'.format([{copies('a', 40)}]).size() > 0))"
        ),
        (
            f"cel.bind(a, lists.range(3000), cel.bind(b, {copies('a', 60)},"
            f" {copies('b', 80)}.flatten(2).size() > 0))"
        ),
    ],
    ["!" * 600 + "true", "!" * 9000 + "true", chain(18), chain(40)],
)


def claim_with(red, selectors):
    """Return a claim for Red that takes a guest only after the operator has tried each selector."""
    claim = red.claim_manifest({"order": "connected", "inputs": ["joystick"]})
    claim["metadata"]["annotations"] = {"bluetooth.liken.sh/guests": "controller"}
    (request,) = claim["spec"]["devices"]["requests"]
    own = request.pop("exactly")
    gamepad = 'device.attributes["bluetooth.liken.sh"].?inputKind.orValue("") == "gamepad"'
    request["firstAvailable"] = [own | {"name": "red"}]
    for number, texts in enumerate([*((text, "false") for text in selectors), (gamepad,)]):
        listed = [{"cel": {"expression": text}} for text in texts]
        request["firstAvailable"].append(own | {"name": f"other-{number}", "selectors": listed})
    return claim


async def test_no_selector_of_a_tenant_fills_the_memory_or_keeps_a_gamepad_from_being_blocked(
    red, friend, game, product
):
    await pair(friend)
    before = await product.container(OPERATOR, "operator")
    for selectors in HOSTILE:
        await red.api.create(RESOURCECLAIMS, claim_with(red, selectors))
        await red.api.create(PODS, red.pod_manifest())
        await red.wait_until_running()
        await has_reason(friend, "Waiting")
        began = time.monotonic()
        await game.plugin("block", friend.address)
        await friend.wait_for(
            "the blocked gamepad is disconnected",
            PERIPHERALS,
            friend.name,
            lambda it: condition(it, "Connected").get("status") == "False",
        )
        print(f"The block took {time.monotonic() - began:.1f} s")
        await red.press()

        operator = await product.container(OPERATOR, "operator")
        memory = read_memory(product.cgroup(operator))
        peak = read_peak(product.cgroup(operator))
        print(f"The operator's peak is {peak:.1f} of {memory.limit:.0f} MiB")
        assert (operator["containerID"], memory.oom_kills) == (before["containerID"], 0)
        assert peak < memory.limit
        await red.end_pod()
        await game.plugin("unblock", friend.address)
        await friend.wake()
