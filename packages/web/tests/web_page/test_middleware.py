"""Nothing is shown or changed without a login, from another site, or beyond the limits."""

import logging
import re
from functools import partial

import pytest
from bluetooth_web.cluster import Cluster
from bluetooth_web.pages import Refusal
from bluetooth_web.rate_limits import Limit
from bluetooth_web.server import application
from draplugin.kube import SECRETS, Forbidden, Invalid, NotFound, Unavailable

from .conftest import DEN, HEARD, PAD, SESSION, SETTINGS, login
from .memory_api import MemoryApi

# A route is public only if it is listed here too.
PUBLIC = {"GET /healthz", "GET /login", "POST /session", "GET /static/page.css"}
FORM = {"radio": DEN, "alias": "new", "value": HEARD, "code": "wrong"}
RENAME = f"/controllers/{PAD}/name"


def addresses():
    """Yield METHOD PATH for everything in the router's table, with each word of a choice."""
    for route in application(Cluster(MemoryApi(), SETTINGS)).router.routes():
        info = route.get_info()
        path = f"{info['prefix']}/page.css" if "prefix" in info else route.resource.canonical
        path = path.replace("{name}", PAD if "controllers" in path else "own")
        path = path.replace("{program}", "games.deployment.game")
        path = path.replace("{other}", "games.deployment.kodi")
        choices = re.search(r"\(\?P<\w+>([-\w|]+)\)", getattr(info.get("pattern"), "pattern", ""))
        for word in choices[1].split("|") if choices else [""]:
            yield f"{route.method} {re.sub(r'{.+}', word, path)}"


ALL = sorted(addresses())
GUARDED = [it for it in ALL if it.replace("HEAD", "GET") not in PUBLIC]
WRITES = [it.split()[1] for it in ALL if not it.startswith(("GET", "HEAD"))]


@pytest.mark.parametrize("address", GUARDED)
async def test_a_route_answers_with_a_login_and_never_without(browser, api, address):
    method, path = address.split()
    for session in (None, "", "wrong"):
        for query in ("", "?live"):
            answer = await browser.call(method, path + query, session=session, data=FORM)
            assert (answer.status, DEN in answer.page, api.writes) == (401, False, [])
    form = FORM | {"value": "1234"} if "confirm" in path else FORM
    # test_programs.py has a program to restart.
    expected = (404,) if address.startswith("POST") and "programs" in path else (200, 303)
    if path.endswith("/player"):
        expected = (409,)  # test_players.py has a gamepad in a game
    assert (await browser.call(method, path, data=form)).status in expected


@pytest.mark.parametrize("address", sorted(PUBLIC))
async def test_a_public_route_shows_nothing_of_the_household(browser, address):
    answer = await browser.call(*address.split(), session=None, data=FORM)
    assert answer.status == (401 if "session" in address else 200)
    assert not re.search(f"{DEN}|{PAD}", answer.page)


@pytest.mark.parametrize("path", ["/unknown", "/static/../guard.py", "/static/%2e%2e/guard.py"])
async def test_no_other_address_answers(browser, path):
    assert (await browser.call("GET", path, session=None)).status in (401, 403, 404)
    assert (await browser.call("GET", path)).status in (403, 404)


@pytest.mark.parametrize("path", WRITES)
async def test_no_write_is_accepted_from_another_origin(browser, api, path):
    host = browser.url.removeprefix("http://")
    others = ("http://other.example", "http://127.0.0.1:1", f"{browser.url}0", f"ftp://{host}")
    for origin in (None, "", "null", "//[", *others):
        assert (await browser.post(path, headers={"Origin": origin}, **FORM)).status == 403, origin
    assert api.writes == []


@pytest.mark.parametrize(
    ("forwarded", "origin", "status"),
    [
        (None, "http://pads.example", 303),
        (None, "https://pads.example", 303),
        ("http", "http://PADS.example", 303),
        ("https", "https://pads.example", 303),
        ("https", "http://pads.example", 403),
    ],
)
async def test_a_page_behind_tls_accepts_no_form_without_it(browser, forwarded, origin, status):
    headers = {"Host": "Pads.example", "Origin": origin, "X-Forwarded-Proto": forwarded}
    assert (await browser.post(RENAME, headers=headers)).status == status


@pytest.mark.parametrize("path", ["/", "/?live", "/login", "/static/page.css", "/unknown"])
async def test_no_answer_can_be_framed_cached_or_run_foreign_scripts(browser, path):
    headers = (await browser.call("GET", path)).headers
    policy = dict(it.split(maxsplit=1) for it in headers["Content-Security-Policy"].split(";"))
    assert {policy[name] for name in ("default-src", "base-uri", "frame-ancestors")} == {"'none'"}
    assert (policy["form-action"], {*policy.values()}) == ("'self'", {"'none'", "'self'"})
    names = ("Cache-Control", "X-Content-Type-Options", "Referrer-Policy")
    assert [headers[name] for name in names] == ["no-store", "nosniff", "same-origin"]


@pytest.mark.parametrize(
    "afterwards",
    [
        None,
        login("ann", "session", "another"),
        login("ann", "invitation", SESSION),
        login("ann", "session", SESSION, deletionTimestamp="now"),
    ],
    ids=["deleted", "replaced", "invited again", "being deleted"],
)
async def test_a_revoked_login_cannot_write_while_the_watch_is_behind(browser, api, afterwards):
    api.is_behind = True
    api.remove(SECRETS, "ann", SETTINGS.namespace)
    if afterwards:
        api.put(SECRETS, afterwards)
    assert ((await browser.post(RENAME)).status, api.writes) == (401, [])


async def test_a_login_is_not_called_wrong_before_the_logins_are_known(closed, api, monkeypatch):
    async def at_once(*_):
        pass

    monkeypatch.setattr(Cluster, "until", at_once)
    api.error = Unavailable("away")
    browser = await closed.open()
    assert (await browser.call("GET", "/")).status == 503
    assert (await browser.call("GET", "/healthz")).status == 200


@pytest.mark.parametrize(
    ("error", "status"),
    [(NotFound, 401), (Forbidden, 403), (Invalid, 403), (Unavailable, 502)],
)
async def test_nothing_is_written_if_the_login_cannot_be_confirmed(browser, api, error, status):
    api.error = error("<b>why</b>")
    answer = await browser.post(RENAME)
    assert (answer.status, api.writes, "<b>" in answer.page) == (status, [], False)


async def test_each_write_is_logged_with_its_login_and_no_secret(browser, api, caplog):
    api.put(SECRETS, login("ben", "invitation", "the-code"))
    with caplog.at_level(logging.DEBUG):
        cookie = (await browser.post("/session", code="the-code")).cookies["bluetooth-login"]
        await browser.post(RENAME, session=cookie.value)
    assert f"ben: POST {RENAME}" in caplog.messages
    assert not re.search(f"the-code|{cookie.value}", caplog.text)


@pytest.mark.parametrize(("path", "most", "status"), [("/session", 10, 401), (RENAME, 60, 303)])
async def test_attempts_and_writes_are_limited_for_a_minute(browser, path, most, status):
    browser.post = partial(browser.post, session=None if path == "/session" else SESSION)
    statuses = [(await browser.post(path)).status for _ in range(most + 1)]
    assert statuses == [status] * most + [429]
    assert {(await browser.call("GET", it)).status for it in ("/", "/pair")} == {200}
    browser.age = 59
    assert (await browser.post(path)).status == 429
    browser.age = 60
    assert (await browser.post(path)).status == status


async def test_one_login_does_not_use_up_the_writes_of_another(closed, api):
    api.put(SECRETS, login("ben", "session", "of-ben"))
    browser = await closed.open()
    assert [(await browser.post(RENAME)).status for _ in range(61)][-1] == 429
    assert (await browser.post(RENAME, session="of-ben")).status == 303


def test_many_senders_share_one_limit_which_a_clock_that_is_set_back_does_not_prolong():
    limit = Limit(per_key=2, total=3)
    for sender in "aab":
        limit.count(sender, 1000)
    with pytest.raises(Refusal) as refused:
        limit.count("c", 1000)
    assert refused.value.status == 429
    limit.count("a", 999.5)


@pytest.mark.parametrize(
    ("body", "kind", "status"),
    [
        (b"code=" + b"x" * 5000, "application/x-www-form-urlencoded", 413),
        (b"code=x", "multipart/form-data; boundary=x", 415),
        (b"code=x", "application/x-www-form-urlencoded; charset=none", 400),
    ],
    ids=["large", "upload", "unknown encoding"],
)
async def test_only_a_small_form_is_read(browser, body, kind, status):
    answer = await browser.call("POST", "/session", data=body, headers={"Content-Type": kind})
    assert answer.status == status
