"""What the page says about guests, and that it offers a restart only if a pad cannot join."""

import re

import pytest
from bluetooth_web.cluster import PERIPHERALS, REQUESTS
from bluetooth_web.views import SET_UP_WITHIN
from draplugin.kube import RESOURCECLAIMS
from kubectl_bluetooth.model.kinds.claims import GUESTS

from .conftest import ATTIC, PAD, request
from .test_play import FRIEND, GAME, KODI, put_pad, put_program, sees
from .test_players import answer_with

PAGE = f"/controllers/{FRIEND}"
WHY = "Lending is <switched> off."


def stored(api, name):
    return next(item for key, item in api.objects.items() if key[::2] == ("Peripheral", name))


def put_friend(api, reason, player=None, possible=(), **more):
    """The operator reports `reason` in the condition Guest of the free pad Blue."""
    put_pad(api, name=FRIEND, alias="Blue", **more)
    item = stored(api, FRIEND)
    status = {"Pending": "Unknown", "Disabled": "False"}.get(reason, "True")
    guest = {"type": "Guest", "status": status, "reason": reason, "message": WHY}
    added = {"conditions": [*item["status"]["conditions"], guest], "possiblePlayers": [*possible]}
    if status == "True":
        added["guest"] = {"claim": f"games/{PAD}", "pods": ["games/game-5d9f7c8b64-x7k2p"]}
    if player:
        added["player"] = player
    return api.put(PERIPHERALS, item | {"status": item["status"] | added})


@pytest.fixture(autouse=True)
def game(api):
    """The game runs with Red, and has room for four."""
    api.may_patch = {"", "scale"}
    put_program(api, "game", 1)
    put_pad(api, "game")


# The reason -> what the pad's page says, whether it offers a restart and mentions --keep-room.
PARTS = {
    "Playing": ("It is player 2 in game, as a guest.", False, False),
    "Ready": ("Press a button on it to join game as a guest.", False, False),
    "Pending": ("It may be able to join the running game.", False, False),
    "Waiting": ("It waits as a guest in game, because all players are taken.", True, True),
    "Disabled": ("Lending is &lt;switched&gt; off.", True, False),
}


@pytest.mark.parametrize("reason", PARTS)
async def test_a_restart_is_offered_only_if_the_pad_cannot_join(closed, api, reason):
    text, restarts, hints = PARTS[reason]
    put_friend(api, reason, player=2 if reason == "Playing" else None)
    browser = await closed.open()
    page = (await browser.call("GET", PAGE)).page
    assert text in page
    assert ("Restart game to use it" in page, page.count("--keep-room")) == (restarts, hints)
    assert not re.search("Play game to use it|ask the administrator to restart", page)
    await browser.post(f"{PAGE}/programs/{GAME}")
    assert bool(api.writes) is restarts


@pytest.mark.parametrize("reason", PARTS)
async def test_another_program_is_offered_only_if_the_pad_cannot_join(closed, api, reason):
    put_program(api, "kodi", 0, status={})
    put_friend(api, reason, player=2 if reason == "Playing" else None)
    page = (await (await closed.open()).call("GET", PAGE)).page
    assert ("Play kodi to use it" in page) is PARTS[reason][1]


async def test_a_spare_pad_that_is_off_is_only_off(closed, api):
    put_friend(api, "Waiting", is_on=False)
    browser = await closed.open()
    for path in ("/", PAGE):
        assert not re.search("Guest|as a guest", (await browser.call("GET", path)).page)


@pytest.mark.parametrize("reason", ["Ready", "Waiting"])
async def test_a_login_without_rights_sees_where_a_guest_is(closed, api, reason):
    put_friend(api, reason)
    browser = await closed.open(allowed=frozenset())
    for path in ("/", PAGE):
        assert PARTS[reason][0] in (await browser.call("GET", path)).page
    assert "Guest in game" in (await browser.call("GET", "/")).page


async def test_a_new_pad_gets_no_offer_until_the_operator_has_had_time_to_decide(closed, api):
    claim = next(item for key, item in api.objects.items() if key[0] == "ResourceClaim")
    metadata = claim["metadata"] | {"annotations": {GUESTS: "pad"}}
    api.put(RESOURCECLAIMS, claim | {"metadata": metadata})
    put_pad(api, name=FRIEND, alias="Blue")
    browser = await closed.open()
    page = (await browser.call("GET", PAGE)).page
    assert ("may be able to join" in page, "to use it" in page) == (True, False)
    browser.age = SET_UP_WITHIN
    assert "Restart game to use it" in (await browser.call("GET", PAGE)).page


async def test_the_last_step_of_a_pairing_says_that_a_press_joins_the_pad(closed, api):
    done = request("own", phase="Paired")
    done["status"]["peripheral"] = FRIEND
    api.put(REQUESTS, done)
    put_friend(api, "Pending")
    browser = await closed.open()
    assert "to join game" not in (await browser.call("GET", "/pair/own")).page
    put_friend(api, "Ready")
    await sees(browser, "/pair/own", "Press a button on it to join game")


async def test_a_claimed_pad_without_a_player_is_told_to_press_a_button(closed, api):
    red = stored(api, PAD)
    api.put(PERIPHERALS, red | {"status": red["status"] | {"player": None, "possiblePlayers": [1]}})
    put_friend(api, "Playing", player=1)
    page = (await (await closed.open()).call("GET", "/")).page
    assert "It has no player in game now. Press a button on it to play." in page
    assert "it takes the place of a guest" in page
    assert re.search(r"It has <bdi>Red</bdi>\.\s+<bdi>Blue</bdi> is a guest\.", page)
    assert "Player 1 is off" not in page


async def test_a_guest_without_a_player_takes_a_vacant_one_with_a_tap(closed, api):
    seated = put_friend(api, "Playing", player=2, possible=[2])
    put_friend(api, "Ready", possible=[2])
    written = answer_with(api, seated)
    browser = await closed.open(allowed=frozenset())
    assert re.findall(r">Player (\d)</button>", (await browser.call("GET", PAGE)).page) == ["2"]
    assert ((await browser.post(f"{PAGE}/player", player="2")).status, written) == (303, ["2"])


@pytest.mark.parametrize("is_shown", [True, False])
async def test_play_says_that_it_takes_a_guest_but_names_no_pad_of_another_radio(
    closed, api, is_shown
):
    put_program(api, "kodi", 0, status={}, named={"Blue": FRIEND})
    put_friend(api, "Playing", player=2, **({} if is_shown else {"radio": ATTIC}))
    browser = await closed.open()
    page = (await browser.call("GET", f"/programs/{KODI}")).page
    assert ("kodi takes <bdi>Blue</bdi> away from game" in page) is is_shown
    assert ("Blue" in page + (await browser.call("GET", "/")).page) is is_shown


@pytest.mark.parametrize("action", ["unpair", "block", "switch-off"])
async def test_a_guest_leaves_without_a_restart(closed, api, action):
    put_friend(api, "Playing", player=2)
    page = (await (await closed.open()).call("GET", f"{PAGE}/{action}")).page
    assert "<strong>Guest in game.</strong> The game keeps running." in page
    assert "restart" not in page
