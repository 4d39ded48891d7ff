"""The routes for logging in with an invitation, and for logging out."""

from __future__ import annotations

import secrets

from aiohttp import web
from draplugin.kube import SECRETS
from kubectl_bluetooth.model.kinds.login_secret import SESSION

from .. import invitation_exchange
from ..middleware import COOKIE, PLAIN_COOKIE, login_of
from ..origins import is_encrypted
from ..pages import CLUSTER, Refusal, page
from .common import field, go, routes, show

_COOKIE_SECONDS = 400 * 24 * 3600  # the most that browsers accept (RFC 6265bis)


@routes.get("/login", name="public-login")
async def _login_page(request: web.Request) -> web.Response:
    """Show the login page, even to a browser that is already logged in.

    The invitation code is in the URL's fragment, so only the page's script can see whether there is
    one.
    """
    return page(request, "login", {"nonce": secrets.token_urlsafe(32)})


@routes.post("/session", name="public-session")
async def _log_in(request: web.Request) -> web.Response:
    code = await field(request, "code")
    nonce = await field(request, "nonce")
    cluster = request.app[CLUSTER]
    earlier = login_of(request)
    session = await invitation_exchange.exchange(cluster, code, nonce)
    if session is None and earlier:
        return go("/")
    if session is None:
        text = "An invitation works once, and for ten minutes."
        raise Refusal(401, "This invitation is used up", text)
    # The browser forgets its earlier login, which must not stay valid.
    if earlier and not invitation_exchange.find([earlier], SESSION, session):
        await cluster.api.delete(SECRETS, earlier["metadata"]["name"], cluster.settings.namespace)
    response = go("/")
    is_secure = is_encrypted(request)
    for name in (COOKIE,) if is_secure else (COOKIE, PLAIN_COOKIE):
        response.set_cookie(
            name,
            session,
            max_age=_COOKIE_SECONDS,
            httponly=True,
            samesite="Strict",
            secure=is_secure,
        )
    return response


@routes.get("/logout")
async def _question(request: web.Request) -> web.StreamResponse:
    """Show the page that asks the user to confirm logging out."""
    return await show(request, "logout")


@routes.post("/logout")
async def _log_out(request: web.Request) -> web.Response:
    cluster = request.app[CLUSTER]
    if login := login_of(request):
        await cluster.api.delete(SECRETS, login["metadata"]["name"], cluster.settings.namespace)
    response = go("/login")
    for name in (COOKIE, PLAIN_COOKIE):
        response.del_cookie(name)
    return response
