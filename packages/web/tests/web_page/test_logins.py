"""An invitation becomes a login once and within ten minutes, and a login ends when it is revoked."""

import asyncio

import pytest
from draplugin.kube import SECRETS

from .conftest import SESSION, SETTINGS, hashed, login

CODE = "the-code"
FORMAT = "bluetooth.liken.sh/format"


@pytest.fixture
def invited(api):
    api.put(SECRETS, login("ben", "invitation", CODE))


async def log_in(browser, code=CODE, **options):
    return await browser.post("/session", session=None, code=code, **options)


async def test_an_invitation_works_once_and_only_a_hash_is_stored(invited, browser, api):
    answers = await asyncio.gather(*(log_in(browser) for _ in range(3)))
    assert sorted(answer.status for answer in answers) == [303, 401, 401]
    assert (await log_in(browser)).status == 401
    (session,) = (it.cookies["bluetooth-login"].value for it in answers if it.cookies)
    assert len(session) >= 22  # 128 bits
    assert (await api.get(SECRETS, "ben", SETTINGS.namespace))["data"] == {
        "session": hashed(session)
    }
    assert (await browser.call("GET", "/", session=session)).status == 200


@pytest.mark.parametrize(("scheme", "secure"), [("http:", ""), ("https:", True)])
async def test_the_cookie_is_hidden_from_scripts_and_other_sites(invited, browser, scheme, secure):
    answer = await log_in(browser, headers={"Origin": browser.url.replace("http:", scheme)})
    cookie = answer.cookies["bluetooth-login"]
    assert (cookie["httponly"], cookie["samesite"], cookie["secure"]) == (True, "Strict", secure)


@pytest.mark.parametrize(("age", "status"), [(600, 303), (601, 401)])
async def test_an_invitation_ends_after_ten_minutes(invited, browser, age, status):
    browser.age = age
    assert (await log_in(browser)).status == status


@pytest.mark.parametrize(
    ("differences", "accepted", "refused"),
    [
        ({}, True, None),
        ({"annotations": {FORMAT: "2"}}, True, None),
        ({"annotations": {FORMAT: "3"}}, False, 409),
        ({"deletionTimestamp": "now"}, False, 401),
        ({"type": "Opaque"}, False, 401),
        ({"namespace": SETTINGS.household}, False, 401),
    ],
    ids=str,
)
async def test_which_secrets_count(closed, api, differences, accepted, refused):
    api.put(SECRETS, login("ben", "invitation", CODE, **differences))
    api.put(SECRETS, login("cat", "session", "of-cat", **differences))
    browser = await closed.open()
    answers = (await log_in(browser), await browser.call("GET", "/", session="of-cat"))
    assert [it.status for it in answers] == ([303, 200] if accepted else [refused] * 2)


@pytest.mark.parametrize("value", [CODE, hashed(SESSION), ""])
async def test_neither_a_code_nor_a_stored_hash_nor_nothing_is_a_cookie(closed, api, value):
    api.put(SECRETS, login("ben", "invitation", CODE))
    api.put(SECRETS, login("empty", "session", ""))
    assert (await (await closed.open()).call("GET", "/", session=value)).status == 401


async def test_a_cookie_is_no_invitation(browser):
    assert (await log_in(browser, SESSION)).status == 401


async def test_logging_out_deletes_the_login_and_its_cookie(invited, browser, api):
    answer = await browser.post("/logout")
    assert api.writes == [("delete", "Secret", "ann")]
    assert answer.cookies["bluetooth-login"]["max-age"] == "0"


async def test_a_stream_ends_when_its_login_is_revoked(browser, api):
    stream = await browser.start("GET", "/?live")
    assert b"live_list" in await stream.content.readline()
    api.remove(SECRETS, "ann", SETTINGS.namespace)
    assert b"live_list" not in await asyncio.wait_for(stream.read(), 10)


async def test_the_seventh_stream_of_a_login_ends_its_oldest_one(closed, api):
    api.put(SECRETS, login("ben", "session", "of-ben"))
    browser = await closed.open()
    others = await browser.start("GET", "/?live", session="of-ben")
    streams = [await browser.start("GET", "/?live") for _ in range(7)]
    api.put(SECRETS, login("cat", "session", "a change wakes all streams"))
    await asyncio.wait_for(streams[0].read(), 10)
    assert [it.content.is_eof() for it in (others, *streams[1:])] == [False] * 7


async def test_a_phone_that_is_logged_in_stays_in(browser, api):
    again = await browser.post("/session", code="its used invitation")
    question = await browser.call("GET", "/logout")
    assert again.headers["Location"] == "/"
    assert ("Log out?" in question.page, api.writes) == (True, [])


async def test_two_taps_of_one_form_get_the_same_cookie_and_no_other_form_does(invited, browser):
    answers = await asyncio.gather(*(log_in(browser, nonce="n" * 43) for _ in range(2)))
    answers.append(await log_in(browser, nonce="n" * 43))
    assert len({it.cookies["bluetooth-login"].value for it in answers}) == 1
    others = [await log_in(browser, nonce="m" * 43), await log_in(browser, "b", nonce="n" * 43)]
    browser.age = 601
    assert {it.status for it in (*others, await log_in(browser, nonce="n" * 43))} == {401}


async def test_a_nonce_that_could_be_guessed_is_not_used(invited, browser):
    assert [(await log_in(browser, nonce="n")).status for _ in range(2)] == [303, 401]


async def test_a_login_without_tls_works_beside_a_cookie_from_the_time_with_it(invited, browser):
    cookie = (await log_in(browser)).cookies["bluetooth-login-plain"]
    headers = {"Cookie": f"{cookie.key}={cookie.value}"}
    assert (await browser.post("/logout", headers=headers)).status == 303


async def test_a_new_invitation_ends_the_earlier_login_of_its_browser(invited, browser, api):
    form = {"code": CODE, "nonce": "n" * 32}
    session = (await browser.post("/session", **form)).cookies["bluetooth-login"].value
    await browser.post("/session", session=session, **form)  # the same form is sent again
    assert [item["metadata"]["name"] for item in await api.list(SECRETS)] == ["ben"]
    assert (await browser.call("GET", "/", session=session)).status == 200
