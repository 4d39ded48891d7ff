"""The buttons "Player 1", "Player 2" and so on, and the notice that player 1 is off."""

import html
import re

import pytest
from bluetooth_web.cluster import PERIPHERALS
from bluetooth_web.routes import players
from kubectl_bluetooth.model.kinds.peripherals import PLAYER

from .conftest import DEN, OTHER_PAD, PAD
from .test_play import put_pad, put_program

FIRST, PAGE = "a0-ab-51-33-b7-20", f"/controllers/{PAD}"


def gamepad(name, player, *, is_on=True, possible=(1, 2), radio=DEN):
    conditions = [
        {"type": "Ready", "status": "True", "reason": "Ready"},
        {"type": "Connected", "status": str(is_on), "reason": "Connected" if is_on else "Asleep"},
    ]
    status = {"adapter": radio, "observedGeneration": 1, "conditions": conditions}
    numbers = {"claims": ["home/game"], "player": player, "possiblePlayers": list(possible)}
    return {"metadata": {"name": name}, "spec": {}, "status": status | numbers}


def answer_with(api, answer):
    """Let an operator replace the Peripheral after each request; None never answers."""
    patch, requests = api.patch, []

    async def answering(resource, name, body):
        requests.append(body["metadata"]["annotations"][PLAYER])
        written = await patch(resource, name, body)
        if answer is not None:
            api.put(PERIPHERALS, answer)
        return written

    api.patch = answering
    return requests


@pytest.mark.parametrize(
    ("more", "buttons", "text"),
    [
        ({}, ["1", "2"], 'aria-current="true">Player 2'),
        ({"is_on": False}, [], "switch the controller on"),
        ({"possible": [2]}, [], "keeps its number"),
    ],
)
async def test_the_page_offers_only_possible_numbers(closed, api, more, buttons, text):
    api.put(PERIPHERALS, gamepad(PAD, 2, **more))
    browser = await closed.open(allowed=frozenset())
    page = (await browser.call("GET", PAGE)).page
    assert re.findall(r">Player (\d)</button>", page) == buttons
    assert text in page
    for number in {"1", "3", "", "01", "x"} - set(buttons):
        assert (await browser.post(f"{PAGE}/player", player=number)).status == 409
    assert api.writes == []


@pytest.mark.parametrize(
    ("answer", "status", "requests"),
    [
        (gamepad(PAD, 1), 303, ["1"]),
        (gamepad(PAD, 2), 409, ["1"]),
        (gamepad(PAD, 1, possible=[]), 409, ["1"]),
        (None, 503, ["1", None]),
    ],
)
async def test_a_tap_succeeds_only_with_the_result(
    closed, api, monkeypatch, answer, status, requests
):
    if answer is None:
        monkeypatch.setattr(players, "ANSWER_WITHIN", 0)
    api.put(PERIPHERALS, gamepad(PAD, 2))
    written = answer_with(api, answer)
    browser = await closed.open(allowed=frozenset())
    assert ((await browser.post(f"{PAGE}/player", player="1")).status, written) == (
        status,
        requests,
    )


async def test_a_gamepad_of_another_radio_cannot_be_moved(closed, api):
    api.put(PERIPHERALS, gamepad(OTHER_PAD, 2, radio="04-4a-69-66-92-28"))
    answer = await (await closed.open()).post(f"/controllers/{OTHER_PAD}/player", player="1")
    assert (answer.status, api.writes) == (404, [])


@pytest.mark.parametrize("path", ["/", PAGE])
@pytest.mark.parametrize("is_on", [True, False])
async def test_the_page_says_when_player_1_is_off(closed, api, path, is_on):
    api.put(PERIPHERALS, gamepad(FIRST, 1, is_on=is_on))
    api.put(PERIPHERALS, gamepad(PAD, 2))
    assert ("Player 1 is off" in (await (await closed.open()).call("GET", path)).page) is not is_on


@pytest.mark.parametrize(
    ("alias", "argument"), [("<b>Red pad", "'<b>Red pad'"), ("Blue", PAD.upper().replace("-", ":"))]
)
@pytest.mark.parametrize(
    ("command", "metadata"), [("player", {}), ("unpair", {"deletionTimestamp": "now"})]
)
async def test_a_command_names_the_controller_by_a_unique_name(
    closed, api, alias, argument, command, metadata
):
    put_program(api, "kodi", 1)
    put_pad(api, "kodi", **metadata)
    item = api.objects["Peripheral", None, PAD]
    status = item["status"] | {"player": 2, "possiblePlayers": [2]}
    api.put(PERIPHERALS, item | {"spec": {"alias": alias}, "status": status})
    api.put(PERIPHERALS, gamepad(FIRST, 1) | {"spec": {"alias": "blue"}})
    page = (await (await closed.open(allowed=frozenset())).call("GET", PAGE)).page
    assert "<b>" not in page
    assert f"kubectl bluetooth {command} {argument}" in html.unescape(page)
