"""The invitations and logins that a release has stored stay valid."""

from __future__ import annotations

from datetime import UTC, datetime
from unittest import mock

import pytest
from aiohttp import web
from aiohttp.test_utils import make_mocked_request
from bluetooth_web import invitation_exchange
from bluetooth_web.middleware import COOKIE, guard
from bluetooth_web.pages import CLUSTER, Refusal
from kubectl_bluetooth.commands.logins import Login

from tools.compatibility.samples.logins import cluster_with
from tools.compatibility.values import CREATED, GUEST, INVITATION_CODE, NOW, SESSION_COOKIE

from .conftest import for_each

MARKER = "bluetooth.liken.sh/format"
TIME = datetime.fromtimestamp(NOW, UTC)


@for_each("login.json")
async def test_an_invitation_is_exchanged_only_for_its_code(stored) -> None:
    cluster = cluster_with(stored.json("invitation"))
    assert await invitation_exchange.exchange(cluster, "another") is None
    session = await invitation_exchange.exchange(cluster, INVITATION_CODE)
    assert invitation_exchange.find([cluster.api.replace.call_args.args[1]], "session", session)


@for_each("login.json")
async def test_a_login_is_valid_only_with_its_cookie(stored) -> None:
    cluster = cluster_with(login := stored.json("login"))
    cluster.api.get.return_value = login
    assert await invitation_exchange.is_still_valid(cluster, login, SESSION_COOKIE)
    assert not await invitation_exchange.is_still_valid(cluster, login, INVITATION_CODE)


@pytest.mark.parametrize(("name", "state"), [("invitation", "invited"), ("login", "logged in")])
@for_each("login.json")
def test_the_plugin_lists_the_name_and_the_state(stored, name, state) -> None:
    assert Login.parse(stored.json(name), TIME) == Login("login-x7k2p", GUEST, state, CREATED)


def with_format(secret, marker: str):
    secret["metadata"]["annotations"][MARKER] = marker
    return secret


async def test_an_invitation_of_a_later_format_is_refused_and_not_used_up(newest) -> None:
    cluster = cluster_with(with_format(newest.json("invitation"), "3"))
    with pytest.raises(Refusal, match="update the page"):
        await invitation_exchange.exchange(cluster, INVITATION_CODE)
    assert [call[0] for call in cluster.api.mock_calls] == ["list"]


@pytest.mark.parametrize(
    ("marker", "cookie", "status", "text"),
    [
        ("2", SESSION_COOKIE, 200, "the controllers"),
        ("3", SESSION_COOKIE, 409, "update the page"),
        ("3", "another", 401, "You need an invitation"),
    ],
)
async def test_only_the_browser_with_a_login_of_a_later_format_is_told_to_update(
    newest, marker, cookie, status, text
) -> None:
    app, login = web.Application(), with_format(newest.json("login"), marker)
    app[CLUSTER] = cluster_with(login)
    app[CLUSTER].logins.items = {"login": login}
    request = make_mocked_request("GET", "/", {"Cookie": f"{COOKIE}={cookie}"}, app=app)
    request.match_info.route.name = None
    response = await guard(
        request, mock.AsyncMock(return_value=web.Response(text="the controllers"))
    )
    assert (response.status, text in response.text) == (status, True)


def test_the_plugin_lists_a_login_of_a_later_format_so_that_it_can_be_revoked(
    newest,
) -> None:
    login = Login.parse(with_format(newest.json("login"), "3"), TIME)
    assert login == Login("login-x7k2p", GUEST, "needs a later plugin", CREATED)
