"""Each button does what it says, and only to what the administrator has given the household."""

import pytest
from bluetooth_web.cluster import ADAPTERS, OWN, PERIPHERALS, REQUESTS
from kubectl_bluetooth.model.names import address_of

from .conftest import ATTIC, DEN, HEARD, OTHER_PAD, PAD, request

CONTROLLER = f"/controllers/{PAD}"


@pytest.mark.parametrize(
    ("action", "form", "spec"),
    [
        ("block", {}, {"alias": "old", "trusted": False}),
        ("unblock", {}, {"alias": "old", "trusted": True}),
        ("name", {"alias": " Player 1 "}, {"alias": "Player 1"}),
        ("name", {"alias": "é" * 124}, {"alias": "é" * 124}),
        ("name", {"alias": "🎮"}, {"alias": "🎮"}),
        ("name", {"alias": ""}, {}),
        ("name", {"alias": "a", "trusted": "true"}, {"alias": "a"}),
    ],
)
async def test_what_a_button_writes_to_a_controller(closed, api, action, form, spec):
    api.put(PERIPHERALS, await api.get(PERIPHERALS, PAD) | {"spec": {"alias": "old"}})
    answer = await (await closed.open()).post(f"{CONTROLLER}/{action}", **form)
    assert (answer.status, api.writes) == (303, [("patch", "Peripheral", PAD)])
    assert (await api.get(PERIPHERALS, PAD))["spec"] == spec


async def test_unpairing_deletes_the_controller_but_its_question_does_not(browser, api):
    assert "pair it again" in (await browser.call("GET", f"{CONTROLLER}/unpair")).page
    assert api.writes == []
    await browser.post(f"{CONTROLLER}/unpair")
    assert api.writes == [("delete", "Peripheral", PAD)]
    assert PAD not in (await browser.call("GET", "/")).page


@pytest.mark.parametrize(
    ("allowed", "action"),
    [
        ("", "block"),
        ("", "unpair"),
        ("unpair", "block"),
        ("unpair", "unblock"),
        ("block", "unpair"),
    ],
)
async def test_an_action_that_is_not_allowed_is_neither_offered_nor_done(
    closed, api, allowed, action
):
    browser = await closed.open(allowed=frozenset({allowed}))
    assert f"/{action}" not in (await browser.call("GET", CONTROLLER)).page
    assert (await browser.call("GET", f"{CONTROLLER}/{action}")).status in (403, 405)
    assert ((await browser.post(f"{CONTROLLER}/{action}")).status, api.writes) == (403, [])


@pytest.fixture
def neighbours(api):
    api.put(REQUESTS, request("other-radio", ATTIC))
    api.put(REQUESTS, request("by-kubectl", labels={}))
    api.put(REQUESTS, request("other-household", namespace="next-door"))


OTHERS = ("other-radio", "by-kubectl", "other-household")


@pytest.mark.parametrize(
    ("path", "form", "status"),
    [
        *((f"/controllers/{OTHER_PAD}/{it}", {}, 404) for it in ("name", "block", "unblock", "unpair")),
        *((f"/pair/{name}/confirm", {"value": "1"}, 404) for name in OTHERS),
        *((f"/pair/{name}/cancel", {}, 303) for name in OTHERS),
        ("/pair", {"radio": ATTIC}, 404),
        ("/pair", {"radio": "*"}, 404),
        ("/pair/own/device", {"value": "A0:00:00:00:00:01"}, 400),
        *(("/pair/own/confirm", {"value": it}, 400) for it in ("", "12a", "1" * 17, "١٢٣")),
        *((f"{CONTROLLER}/name", {"alias": it}, 400) for it in ("a\nb", "a\x7f", "é" * 124 + "a", "\u200b", "\u3164 \u200d")),
    ],
)  # fmt: skip
async def test_what_is_refused_changes_nothing(neighbours, browser, api, path, form, status):
    assert ((await browser.post(path, **form)).status, api.writes) == (status, [])


@pytest.mark.parametrize(
    "path", ["/", "/pair", f"/controllers/{OTHER_PAD}", *(f"/pair/{name}" for name in OTHERS)]
)
async def test_no_page_shows_what_belongs_to_a_neighbour(neighbours, browser, path):
    page = (await browser.call("GET", path)).page
    links = (ATTIC, f"controller-{OTHER_PAD}", "/name", "/cancel")
    assert [text for text in links if text in page] == []


@pytest.mark.parametrize(
    ("radios", "shown"), [({"*"}, {DEN, ATTIC}), ({DEN}, {DEN}), (set(), set())]
)
async def test_the_page_offers_the_radios_of_its_setting(closed, radios, shown):
    page = (await (await closed.open(radios=frozenset(radios))).call("GET", "/pair")).page
    assert {radio for radio in (DEN, ATTIC) if radio in page} == shown


async def test_a_second_tap_joins_the_open_window(browser, api):
    assert (await browser.post("/pair", radio=DEN)).headers["Location"] == "/pair/own"
    assert api.writes == []


@pytest.mark.parametrize("earlier", [request("own", phase="Expired"), request("own", ATTIC)])
async def test_a_new_window_belongs_to_the_household_and_approves_no_device(closed, api, earlier):
    api.put(REQUESTS, earlier)
    answer = await (await closed.open(radios=frozenset("*"))).post("/pair", radio=DEN, device=HEARD)
    created = await api.get(REQUESTS, answer.headers["Location"].removeprefix("/pair/"), "home")
    assert created["spec"] == {"adapter": DEN, "ttlSecondsAfterFinished": 3600}
    assert [*created["metadata"]["labels"]] == [OWN]


@pytest.mark.parametrize(
    ("before", "field", "value", "is_written"),
    [
        ({}, "device", HEARD, True),
        ({"device": "A0:00:00:00:00:01"}, "device", HEARD, False),
        ({"phase": "Expired"}, "device", HEARD, False),
        ({"device": HEARD}, "confirm", "004711", True),
        ({"device": HEARD, "phase": "Paired"}, "confirm", "004711", False),
    ],
)
async def test_an_open_window_takes_one_device_and_its_number(
    closed, api, before, field, value, is_written
):
    spec = api.put(REQUESTS, request("own", **before))["spec"]
    assert (await (await closed.open()).post(f"/pair/own/{field}", value=value)).status == 303
    expected = spec | {field: value} if is_written else spec
    assert (await api.get(REQUESTS, "own", "home"))["spec"] == expected


async def test_cancelling_deletes_a_request_that_cannot_have_paired_even_with_two_taps(
    browser, api
):
    for _ in range(2):
        assert (await browser.post("/pair/own/cancel")).headers["Location"] == "/"
    assert [verb for verb, *_ in api.writes] == ["patch", "delete"]


@pytest.mark.parametrize(
    ("phase", "reason", "words"),
    [
        ("Open", "PasskeyShown", "Cancelling"),
        ("Open", "AdapterRemoved", "The radio is not plugged in."),
        ("Failed", "CanceledByUser", "Nothing was paired"),
        ("Failed", "CanceledTooLate", "It was too late to cancel, because its old key"),
        ("Paired", "Paired", "It was too late to cancel."),
    ],
)
async def test_cancelling_an_approved_pairing_shows_the_answer_of_the_operator(
    closed, api, phase, reason, words
):
    pairing = request("own", phase=phase, device=HEARD)
    approved = {"type": "Pairing", "status": str(phase == "Open")}
    conditions = [approved, {"type": "Complete", "reason": reason}]
    pairing["status"] |= {"conditions": conditions, "peripheral": PAD}
    api.put(REQUESTS, pairing)
    browser = await closed.open()
    assert (await browser.post("/pair/own/cancel")).headers["Location"] == "/pair/own"
    assert (await api.get(REQUESTS, "own", "home"))["spec"]["cancel"] is True
    page = (await browser.call("GET", "/pair/own")).page
    assert words in page
    assert (f"{CONTROLLER}/unpair" in page) is (phase == "Paired")


@pytest.mark.parametrize(
    ("metadata", "spec", "words"),
    [
        ({}, {"trusted": False}, "It is blocked."),
        ({"deletionTimestamp": "now"}, {}, "It is being unpaired."),
    ],
)
async def test_the_list_leads_to_the_page_of_a_pad_that_cannot_be_paired(
    closed, api, metadata, spec, words
):
    address = address_of(PAD)
    known = await api.get(PERIPHERALS, PAD)
    api.put(PERIPHERALS, known | {"metadata": known["metadata"] | metadata, "spec": spec})
    pairing = request("own")
    conditions = [{"type": "Complete", "reason": "WindowOpen"}]
    pairing["status"] |= {"conditions": conditions, "seen": [{"address": address}]}
    api.put(REQUESTS, pairing)
    browser = await closed.open()
    assert words in (await browser.call("GET", "/pair/own")).page
    answer = await browser.post("/pair/own/device", value=address)
    assert (answer.headers["Location"], api.writes) == (CONTROLLER, [])


async def test_a_refused_name_stays_in_its_form(browser):
    name = "<b>" + "é" * 124
    page = (await browser.post(f"{CONTROLLER}/name", alias=name)).page
    assert f'name="alias" value="&lt;b&gt;{name[3:]}"' in page


@pytest.mark.parametrize("unused", [False, True])
async def test_an_unused_radio_is_not_offered_but_its_controllers_are_listed(closed, api, unused):
    ready = {"type": "Ready", "status": "False", "reason": "AdapterRemoved", "message": "Gone."}
    state = {"spec": {"unused": unused}, "status": {"conditions": [ready]}}
    api.put(ADAPTERS, {"metadata": {"name": DEN}} | state)
    browser = await closed.open()
    home = (await browser.call("GET", "/")).page
    assert PAD in home
    assert ('id="pair"' in home) is not unused
    assert ("not plugged in" in home) is not unused
    assert (DEN in (await browser.call("GET", "/pair")).page) is not unused
    assert (await browser.post("/pair", radio=DEN)).status == (404 if unused else 303)


async def test_the_hint_of_a_successful_pairing_is_shown(closed, api):
    pairing = request("own")
    pairing["status"] |= {"phase": "Paired", "peripheral": PAD, "likelyCause": "Remove spec.alias."}
    api.put(REQUESTS, pairing)
    answer = await (await closed.open()).call("GET", "/pair/own")
    assert "is paired" in answer.page
    assert answer.page.count("Remove spec.alias.") == 1
