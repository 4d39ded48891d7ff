"""What the page says in the course of an evening is true, and names what the household can do."""

import asyncio
import re

import pytest
from bluetooth_web.cluster import PERIPHERALS
from draplugin.kube import Unavailable

from .conftest import ATTIC, OTHER_PAD, PAD
from .test_play import (  # noqa: F401 - film and party are fixtures
    FRIEND,
    GAME,
    KODI,
    PLAY,
    RESTART,
    film,
    party,
    put_pad,
    put_program,
    release,
    replicas,
    sees,
    text_of,
)

pytestmark = pytest.mark.usefixtures("film")
RESULT = f"{PLAY}/result"
BLUE = {"name": FRIEND, "alias": "Blue"}


@pytest.fixture
def sleeping(api):
    """Kodi names Blue, which sleeps. Red is on and free."""
    put_program(api, "kodi", 1, named={"Blue": FRIEND})
    release(api)
    put_pad(api, "kodi", is_on=False, **BLUE)


async def test_play_takes_a_sleeping_pad_from_its_holder(closed, api, sleeping):
    browser = await closed.open()
    question = await text_of(browser, PLAY)
    assert re.search(r"This closes kodi\..*game gets Blue \(off\) from kodi\.", question)
    assert ((await browser.post(PLAY)).headers["Location"], api.writes) == (PLAY, [])
    await browser.post(PLAY, closes=KODI)
    release(api, is_on=False, **BLUE)
    await sees(browser, RESULT, "game is starting.*two minutes")
    assert replicas(api) == {"game": 1, "kodi": 0}


async def test_the_answer_names_a_sleeping_pad_that_stays_with_its_holder(closed, api, sleeping):
    put_program(api, "kodi", 2, named={"Blue": FRIEND})
    put_pad(api, "kodi", OTHER_PAD, "Neighbour", ATTIC, is_on=False)
    browser = await closed.open()
    stays = "It plays without Blue, which is off and stays with kodi."
    assert re.search(f"Nothing has to close. ?{stays} A program", await text_of(browser, PLAY))
    await browser.post(PLAY)
    put_program(api, "game", 1)
    put_pad(api, "game")
    assert f"game is running It has Red. {stays} All" in await text_of(browser, RESULT)


async def test_a_game_works_while_the_unpairing_of_one_pad_waits(closed, api, party):  # noqa: F811
    put_pad(api, "game", FRIEND, "Green", player=2, deletionTimestamp="now")
    browser = await closed.open()
    assert "game Running" in await text_of(browser, "/")
    assert (
        'class="notice"'
        not in (await browser.call("GET", f"/controllers/{PAD}")).page.partition("live_facts")[2]
    )
    put_pad(api, "game", deletionTimestamp="now")
    assert re.search("game Running .*game cannot get a controller", await text_of(browser, "/"))


async def test_a_page_without_restarts_says_what_an_unpairing_waits_for(closed, api):
    put_pad(api, "kodi", deletionTimestamp="now")
    page = await text_of(await closed.open(allowed=frozenset({"unpair"})), f"/controllers/{PAD}")
    assert "kodi has to restart to finish unpairing" in page


async def test_a_program_that_was_closed_on_purpose_has_not_failed(closed, api, party):  # noqa: F811
    browser = await closed.open()
    await browser.post(RESTART, closes=GAME)
    put_pad(api, "game", FRIEND, "Green", player=2)
    assert "You can use it now" in await text_of(browser, f"{RESTART}/result")
    await browser.post(f"/programs/{KODI}", closes=GAME)
    release(api)
    release(api, FRIEND, alias="Green")
    await sees(browser, f"/programs/{KODI}/result", "kodi is starting.*two minutes")
    put_pad(api, "kodi", FRIEND, "Green")
    browser.age += 130
    for path in (RESULT, f"{RESTART}/result"):
        assert (await text_of(browser, path)).endswith(
            "game is not running now Play game All controllers"
        )


async def test_a_slow_program_runs_after_all(closed, api):
    browser = await closed.open()
    await browser.post(PLAY, closes=KODI)
    release(api)
    await sees(browser, RESULT, "game is starting.*two minutes")
    browser.age += 70
    assert "game is starting" in await text_of(browser, RESULT)
    browser.age += 70
    assert "game has failed" in await text_of(browser, RESULT)
    put_program(api, "game", 1)
    put_pad(api, "game")
    await sees(browser, RESULT, "game is running")


@pytest.mark.parametrize("allowed", [frozenset(), frozenset({"play"})])
@pytest.mark.parametrize(("spec", "asks"), [({}, False), ({"trusted": False}, True)])
async def test_a_rename_is_harmless_if_another_pad_has_the_name(closed, api, allowed, spec, asks):
    put_program(api, "kodi", 1, named={"Red": PAD})
    put_pad(api, name=FRIEND)
    first = api.objects["Peripheral", None, PAD]
    api.put(PERIPHERALS, first | {"spec": first["spec"] | spec})
    browser = await closed.open(allowed=allowed)
    answer = await browser.post(f"/controllers/{FRIEND}/name", alias="Green")
    assert ("kodi finds this controller by its name" in answer.page) is asks
    assert (api.writes == []) is asks


@pytest.fixture
def stopped_kodi(api):
    """Kodi is stopped, and names Blue. The game has Red."""
    put_program(api, "kodi", 0, status={}, named={"Blue": FRIEND})
    put_program(api, "game", 1)
    put_pad(api, "game")
    put_pad(api, **BLUE)


@pytest.mark.parametrize("allowed", ["block,unpair", "block,unpair,play"])
@pytest.mark.parametrize("action", ["block", "unpair"])
async def test_a_question_names_the_stopped_program_that_needs_the_pad(
    closed, stopped_kodi, action, allowed
):
    browser = await closed.open(allowed=frozenset(allowed.split(",")))
    for pad, needs in ((FRIEND, ["kodi"]), (PAD, [])):
        page = await text_of(browser, f"/controllers/{pad}/{action}")
        assert re.findall(r"(\w+) cannot start without it", page) == needs


async def test_the_last_gamepad_is_needed_by_a_program_that_names_none(closed):
    page = await text_of(await closed.open(), f"/controllers/{PAD}/unpair")
    assert re.findall(r"(\w+) cannot start without it", page) == ["game", "kodi"]


@pytest.mark.parametrize(
    ("action", "cause"),
    [
        ("unpair", "It needs the controller “Blue”, which is not paired. Pair it"),
        ("block", "Blue: It cannot connect until it is unblocked. Go to Blue"),
    ],
)
async def test_play_names_the_pad_that_is_missing(closed, stopped_kodi, action, cause):
    browser = await closed.open()
    await browser.post(f"/controllers/{FRIEND}/{action}")
    page = await text_of(browser, f"/programs/{KODI}")
    assert cause in page
    assert "administrator" not in page


async def test_only_the_administrator_can_unblock_unless_the_page_may(closed, api, stopped_kodi):
    pad = api.objects["Peripheral", None, FRIEND]
    api.put(PERIPHERALS, pad | {"spec": pad["spec"] | {"trusted": False}})
    page = await text_of(await closed.open(allowed=frozenset({"play"})), f"/programs/{KODI}")
    assert "until it is unblocked. An administrator" in page


async def test_play_says_to_pair_a_controller_if_there_is_none(closed, api):
    release(api)
    api.remove(PERIPHERALS, PAD)
    assert "is paired. Pair one. Back" in await text_of(await closed.open(), PLAY)


async def test_the_page_of_a_free_pad_offers_play(closed, api):
    put_program(api, "kodi", 1, named={"Red": PAD})
    put_pad(api, **BLUE)
    page = await text_of(await closed.open(), f"/controllers/{FRIEND}")
    assert re.findall(r"Play \w+ to use it|administrator", page) == ["Play game to use it"]


async def test_a_question_waits_for_a_switch_that_is_going_on(closed, api):
    put_program(api, "kodi", 1, named={"Red": PAD})
    browser = await closed.open()
    await browser.post(PLAY, closes=KODI)
    for path in (PLAY, f"/programs/{KODI}", RESTART):
        page = await text_of(browser, path)
        assert "game is about to start" in page
        assert "Nothing has to close" not in page
    release(api)
    await sees(browser, f"/programs/{KODI}", "This closes game")


async def test_a_new_pad_is_being_set_up_before_it_has_a_problem(closed, api):
    conditions = [{"type": "Ready", "status": "False", "reason": "NoInputNode", "message": "Text."}]
    pad = api.objects["Peripheral", None, PAD]
    api.put(
        PERIPHERALS,
        pad | {"status": {"adapter": pad["status"]["adapter"], "conditions": conditions}},
    )
    browser = await closed.open()
    page = await text_of(browser, f"/controllers/{PAD}")
    assert "Being set up" in page
    assert not re.search("No input node|pair it again", page)
    await sees(browser, f"/controllers/{PAD}", "No input node.*pair it again")


async def test_a_refused_name_has_a_link_back_to_the_form(browser):
    answer = await browser.post(f"/controllers/{PAD}/name", alias="🎮" * 70)
    assert answer.status == 400
    assert f'href="/controllers/{PAD}">Back' in answer.page


async def test_the_two_headings_of_the_start_page_have_one_size(browser):
    assert '<h2 class="part">Your programs' in (await browser.call("GET", "/")).page
    assert "h1, h2.part { font-size" in (await browser.call("GET", "/static/page.css")).page


@pytest.mark.parametrize("failing", range(1, 40, 3))
async def test_no_failed_request_leaves_both_programs_stopped(closed, api, monkeypatch, failing):
    browser = await closed.open()
    call, calls = api._call, []

    async def with_one_error():
        await call()
        if api.writes:
            calls.append(1)
            if len(calls) == failing:
                raise Unavailable("the connection was reset")

    monkeypatch.setattr(api, "_call", with_one_error)
    assert (await browser.post(PLAY, closes=KODI)).headers["Location"] == RESULT
    release(api)
    async with asyncio.timeout(20):
        while replicas(api) != {"game": 1, "kodi": 0}:
            await text_of(browser, RESULT)
            browser.age = 0


@pytest.mark.parametrize(("seconds", "game"), [(100, 1), (130, 0)])
async def test_play_outlasts_an_outage_or_offers_both_ways_on(closed, api, seconds, game):
    browser = await closed.open()
    await browser.post(PLAY, closes=KODI)
    await sees(browser, RESULT, "Making room")
    api.error = Unavailable("the connection was refused")
    release(api)
    browser.age += seconds
    await sees(browser, RESULT, "Making room" if game else "has failed.*Back to kodi.*Play game")
    api.error = None
    if not game:
        await browser.post(PLAY)
    await sees(browser, RESULT, "game is starting.*two minutes")


@pytest.mark.parametrize("kind", ["ResourceClaim", "ResourceClaimTemplate", "Deployment"])
async def test_a_forbidden_read_is_not_taken_for_a_released_pad(closed, api, kind):
    """An API server that is starting refuses requests until it has loaded the Roles."""
    browser = await closed.open()
    await browser.post(PLAY, closes=KODI)
    api.forbidden = {kind}
    api.reads.clear()
    async with asyncio.timeout(20):
        while api.reads.count(kind) < 10:
            await browser.call("GET", "/healthz")
    assert replicas(api) == {"game": 0, "kodi": 0}
    api.forbidden = set()
    release(api)
    await sees(browser, RESULT, "game is starting.*two minutes")
