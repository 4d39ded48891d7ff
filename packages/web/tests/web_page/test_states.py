"""A program is stopped, starting or running, or has failed, and every screen says the same."""

import math
import re

import pytest
from bluetooth_web.states import History, status
from draplugin.kube import RESOURCECLAIMTEMPLATES
from kubectl_bluetooth.model.claims.selection import Selection
from kubectl_bluetooth.model.claims.template import template
from kubectl_bluetooth.model.kinds.workloads import WorkloadObject
from kubectl_bluetooth.model.workloads import SCREEN, Workload

from .conftest import PAD
from .test_play import (  # noqa: F401 - film is a fixture
    DEPLOYMENTS,
    FRIEND,
    GAME,
    KODI,
    PLAY,
    READY,
    RESTART,
    film,
    put_pad,
    put_program,
    release,
    replicas,
    sees,
    text_of,
)

DOWN = READY | {"readyReplicas": 0}
UNAVAILABLE = {"type": "Available", "status": "False", "lastTransitionTime": "1970-01-01T00:00:00Z"}
# A word -> the generation, the replicas and the status of a Deployment.
CHANGES = {
    "stopped": (1, 0, {}),
    "down": (1, 1, DOWN),
    "up": (1, 1, READY),
    "restarted": (2, 1, DOWN),
    "old": (1, 1, READY | {"updatedReplicas": 0}),
    "unavailable": (1, 1, DOWN | {"conditions": [UNAVAILABLE]}),
}
# What the page has seen at which second, and the present second -> the state.
STATES = {
    "no replicas": ("stopped:0", 500, "stopped"),
    "a start": ("stopped:0 down:100", 219, "starting"),
    "no start within the time of switch": ("stopped:0 down:100", 220, "failed"),
    "a late start": ("down:0 up:300", 300, "running"),
    "it ends once": ("down:0 up:10 down:13", 14, "starting"),
    "it ends twice": ("down:0 up:10 down:13 up:15 down:18", 18, "failed"),
    "it is ready once more": ("down:0 up:10 down:13 up:15 down:18 up:40", 42, "failed"),
    "it has kept running since": ("down:0 up:10 down:13 up:15 down:18 up:40", 100, "running"),
    "a long run counts for nothing": ("up:0 down:3 up:5 down:900 up:902 down:905", 906, "starting"),
    "it does not come back": ("up:0 down:900", 1020, "failed"),
    "a restart is a new chance": ("up:0 down:3 up:5 down:8 restarted:500", 501, "starting"),
    "a failed program is closed": ("up:0 down:3 up:5 down:8 stopped:9", 9, "stopped"),
    "Kubernetes keeps its old pod": ("old:0", 500, "running"),
    "it had failed before the page started": ("unavailable:500", 500, "failed"),
}


def history_of(seen):
    history = None
    for word, second in (entry.split(":") for entry in seen.split()):
        generation, number, reported = CHANGES[word]
        item = {"metadata": {"generation": generation}, "spec": {"replicas": number}}
        parsed = WorkloadObject.parse(item | {"status": reported})
        history = (
            history.after(parsed, int(second)) if history else History.first(parsed, int(second))
        )
    return history


@pytest.mark.parametrize(("seen", "now", "state"), STATES.values(), ids=STATES)
def test_the_state_follows_from_what_the_page_has_seen(seen, now, state):
    assert status(history_of(seen), None, now, 0).state == state


@pytest.mark.parametrize(
    ("on_at", "state"), [(math.inf, "starting"), (900, "starting"), (800, "failed")]
)
def test_the_time_for_a_start_begins_when_the_awaited_controller_is_on(on_at, state):
    assert status(history_of("down:0"), None, 1000, on_at).state == state


async def test_a_program_that_waits_for_its_gamepad_on_purpose_has_not_failed(closed, api, film):  # noqa: F811
    put_program(api, "game", 1, status=DOWN)
    made = template(Workload("games", "deployment", "game"), Selection(end_after=600))
    own = next(item for key, item in api.objects.items() if key[2].startswith("game-"))
    api.put(RESOURCECLAIMTEMPLATES, made | {"metadata": own["metadata"]})
    release(api, is_on=False)
    browser = await closed.open()
    await text_of(browser, "/")
    browser.age += 500
    assert "waits until a controller is switched on" in await text_of(browser, f"{PLAY}/result")


SCREENS = ("/", PLAY, f"{PLAY}/result", f"/controllers/{FRIEND}", f"{RESTART}/result")
BACK = f"/programs/{KODI}/instead-of/{GAME}"


@pytest.fixture
async def started(closed, api, film):  # noqa: F811
    """Play has closed Kodi, and started the game with Red. Its pod is not ready. Green is free."""
    browser = await closed.open()
    await browser.post(PLAY, closes=KODI)
    release(api)
    await sees(browser, f"{PLAY}/result", "game is starting.*two minutes")
    put_pad(api, "game")
    put_pad(api, name=FRIEND, alias="Green")
    api.writes.clear()
    return browser


async def crash(browser, api):
    """Let the game end twice, while no phone shows a program."""
    for reported in (READY, DOWN, READY, DOWN, READY):
        api.put(DEPLOYMENTS, api.objects["Deployment", "games", "game"] | {"status": reported})
        await browser.call("GET", "/healthz")


async def never_start(browser, _):
    browser.age += 130


async def test_no_screen_offers_anything_for_a_program_that_is_starting(started, api):
    for path in SCREENS:
        page = await text_of(started, path)
        assert re.search("game (is s|S)tarting", page), path
        assert not re.search("(Restart|Play) game|ask the administrator", page), path
    await started.post(RESTART, closes=GAME)
    await started.post(PLAY, closes=GAME)
    assert api.writes == []


@pytest.mark.parametrize(
    ("fail", "cause"), [(crash, "keeps closing"), (never_start, "not started")]
)
async def test_every_screen_says_that_a_program_has_failed_and_leads_back(
    started, api, fail, cause
):
    await fail(started, api)
    for path in SCREENS:
        page = await text_of(started, path)
        assert re.search(f"game (has f|F)ailed.*{cause}", page), path
        assert not re.search("(Restart|Play) game", page), path
        assert f'class="button main" href="{BACK}"' in (await started.call("GET", path)).page


async def test_the_way_back_closes_the_failed_program_and_does_not_lead_to_it(started, api):
    put_program(api, "kodi", 0, status={}, named={"Green": FRIEND})
    await crash(started, api)
    assert "Nothing has to close" in await text_of(started, f"/programs/{KODI}")
    assert "This closes game" in await text_of(started, BACK)
    assert (await started.post(BACK)).headers["Location"] == BACK
    await started.post(BACK, closes=GAME)
    release(api)
    await sees(started, f"/programs/{KODI}/result", "kodi is starting.*two minutes")
    assert replicas(api) == {"game": 0, "kodi": 1}
    assert "Back to" not in await text_of(started, f"/programs/{KODI}/result")


async def test_the_way_back_names_a_program_that_it_may_not_close(started, api):
    put_program(api, "kodi", 0, status={}, named={"Green": FRIEND})
    put_program(api, "game", 2)
    assert "game goes on running" in await text_of(started, BACK)
    await started.post(BACK, closes=GAME)
    assert replicas(api) == {"game": 2, "kodi": 1}


async def test_the_way_back_closes_no_program_that_has_replaced_nothing(closed, api, film):  # noqa: F811
    put_program(api, "game", 0, status={}, named={"Green": FRIEND})
    put_pad(api, name=FRIEND, alias="Green")
    await (await closed.open()).post(f"{PLAY}/instead-of/{KODI}", closes=KODI)
    assert replicas(api) == {"game": 1, "kodi": 1}


async def test_a_restart_keeps_the_way_back(started, api):
    put_program(api, "game", 1)
    await started.post(RESTART, closes=GAME)
    assert api.writes == [("patch", "Deployment", "game")]
    for path in (f"{PLAY}/result", f"{RESTART}/result"):
        assert "Back to kodi" in await text_of(started, path)


async def test_a_failed_program_can_be_restarted_to_finish_an_unpairing(started, api):
    put_pad(api, "game", deletionTimestamp="now")
    await never_start(started, api)
    assert "Restart game to finish unpairing" in await text_of(started, f"/controllers/{PAD}")


async def test_play_closes_the_program_on_the_same_screen(closed, api, film):  # noqa: F811
    put_program(api, "kodi", 1, labels={SCREEN: "tv"})
    put_program(api, "game", 0, status={}, named={"Green": FRIEND}, labels={SCREEN: "tv"})
    put_pad(api, name=FRIEND, alias="Green")
    browser = await closed.open()
    assert (await text_of(browser, "/")).count("Screen: tv") == 2
    question = await text_of(browser, PLAY)
    assert ("This closes kodi" in question, "from kodi" in question) == (True, False)
