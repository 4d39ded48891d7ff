"""Two children, twenty neighbours, and two pads that look the same."""

import asyncio

import pytest
from bluetooth_web.cluster import OWN, PERIPHERALS, REQUESTS
from bluetooth_web.views import DiscoveredDevice
from draplugin.kube import SECRETS
from kubectl_bluetooth.model.kinds.pairing_requests import SeenDevice

from ..shared.waiting import until
from .conftest import DEN, HEARD, OTHER_PAD, PAD, SESSION, SETTINGS, login, request
from .memory_api import CREATED


@pytest.fixture
async def two(closed, api):
    """The addresses of the windows of Ann and Ben, which have heard the same pad."""
    api.remove(REQUESTS, "own", "home")
    api.put(SECRETS, login("ben", "session", "of-ben"))
    await closed.open()
    taps = (closed.post("/pair", session=it, radio=DEN) for it in (SESSION, SESSION, "of-ben"))
    ann, again, ben = (it.headers["Location"] for it in await asyncio.gather(*taps))
    assert ann == again != ben
    status = request("")["status"] | {"conditions": [{"type": "Complete", "reason": "WindowOpen"}]}
    for path in (ann, ben):
        api.put(REQUESTS, await api.get(REQUESTS, path[6:], "home") | {"status": status})
    return ann, ben


async def test_nobody_sees_or_cancels_the_window_of_another_phone(two, closed, api):
    assert "This pairing is closed" in (await closed.call("GET", two[1])).page
    await closed.post(f"{two[1]}/cancel")
    assert {verb for verb, *_ in api.writes} == {"create"}


async def test_a_revoked_login_takes_only_its_own_window_with_it(two, closed, api):
    api.put(REQUESTS, request("of-another-page", labels={OWN: "unknown"}))
    api.remove(SECRETS, "ben", SETTINGS.namespace)
    await until(lambda: ("delete", "PairingRequest", two[1][6:]) in api.writes, "the deletion")
    left = {item["metadata"]["name"] for item in await api.list(REQUESTS)}
    assert left == {two[0][6:], "of-another-page"}


async def test_of_two_who_tap_one_pad_the_second_is_told(two, closed, api):
    sessions = dict(zip(two, (SESSION, "of-ben"), strict=True))
    await asyncio.gather(
        *(closed.post(f"{it}/device", session=sessions[it], value=HEARD) for it in two)
    )
    pages = [(await closed.call("GET", it, session=sessions[it])).page for it in two]
    assert sorted("Somebody else has chosen it" in page for page in pages) == [False, True]
    assert [verb for verb, *_ in api.writes].count("patch") == 1


@pytest.mark.parametrize(
    ("phase", "ended", "is_taken"),
    [
        ("Paired", "2026-01-01T00:00:09Z", True),
        ("Paired", "2025-12-31T23:59:00Z", False),
        ("Failed", CREATED, False),
    ],
)
async def test_an_ended_request_takes_only_a_pad_that_it_has_just_paired(
    closed, api, phase, ended, is_taken
):
    other = request("other", phase=phase, device=HEARD)
    api.put(REQUESTS, other | {"status": other["status"] | {"finishedAt": ended}})
    await (await closed.open()).post("/pair/own/device", value=HEARD)
    assert (api.writes == []) is is_taken


@pytest.mark.parametrize(
    ("kind", "comes_first"),
    [*((it, True) for it in ("gamepad", "remote-control", "keyboard-pointing", "hid", "input", "barcode-scanner")),
     *((it, False) for it in ("", "headset", "phone", "video-display"))],
)  # fmt: skip
def test_which_devices_come_first(kind, comes_first):
    assert DiscoveredDevice.of(SeenDevice(HEARD, kind=kind)).is_controller is comes_first


async def test_a_name_that_is_taken_on_any_radio_leads_to_a_warning(closed, api):
    api.put(PERIPHERALS, await api.get(PERIPHERALS, OTHER_PAD) | {"spec": {"alias": "Player 1"}})
    browser, own = await closed.open(), f"/controllers/{PAD}"
    for name, location in (("player 1", own), ("Player 2", "/")):
        assert (await browser.post(f"{own}/name", alias=name)).headers["Location"] == location
        assert ("has this name too" in (await browser.call("GET", own)).page) is (location == own)
