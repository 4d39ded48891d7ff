"""The invitations and logins that a release has stored stay valid."""

from __future__ import annotations

from datetime import UTC, datetime

import pytest
from bluetooth_web import logins
from kubectl_bluetooth.logins import Login

from tools.compatibility.samples.logins import cluster_with
from tools.compatibility.values import CREATED, GUEST, INVITATION_CODE, NOW, SESSION_COOKIE

TIME = datetime.fromtimestamp(NOW, UTC)


async def test_an_invitation_is_exchanged_only_for_its_code(stored) -> None:
    cluster = cluster_with(stored.json("invitation"))
    assert await logins.exchange(cluster, "another") is None
    session = await logins.exchange(cluster, INVITATION_CODE)
    assert logins.find([cluster.api.replace.call_args.args[1]], "session", session)


async def test_a_login_is_valid_only_with_its_cookie(stored) -> None:
    cluster = cluster_with(login := stored.json("login"))
    cluster.api.get.return_value = login
    assert await logins.is_still_valid(cluster, login, SESSION_COOKIE)
    assert not await logins.is_still_valid(cluster, login, INVITATION_CODE)


@pytest.mark.parametrize(("name", "state"), [("invitation", "invited"), ("login", "logged in")])
def test_the_plugin_lists_the_name_and_the_state(stored, name, state) -> None:
    assert Login.parse(stored.json(name), TIME) == Login("login-x7k2p", GUEST, state, CREATED)
