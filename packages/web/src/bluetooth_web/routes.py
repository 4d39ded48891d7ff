"""The addresses of the page. Only those whose name begins with `public` need no login."""

from __future__ import annotations

import re
import secrets
from pathlib import Path
from typing import Any

from aiohttp import web
from draplugin.kube import SECRETS
from kubectl_bluetooth.shared.objects import GROUP

from . import logins
from .cluster import OWN, PERIPHERALS, REQUESTS
from .guard import COOKIE, login_of
from .pages import CLUSTER, Refusal, household, live_parts, page
from .streams import stream

routes = web.RouteTableDef()
routes.static("/static", Path(__file__).with_name("static"), name="public-files")
_COOKIE_SECONDS = 400 * 24 * 3600  # the most that browsers accept (RFC 6265bis)
_ALIAS_BYTES = 248


def _go(location: str) -> web.Response:
    return web.Response(status=303, headers={"Location": location})


async def _field(request: web.Request, name: str) -> str:
    if request.content_type != "application/x-www-form-urlencoded":
        raise web.HTTPUnsupportedMediaType
    try:
        return str((await request.post()).get(name, "")).strip()
    except (ValueError, LookupError):
        raise web.HTTPBadRequest from None


def _named(request: web.Request, kind: str) -> Any:
    """Return the controller or the pairing of the address, if the page may show it."""
    found = household(request.app[CLUSTER])[kind].get(request.match_info["name"])
    if found is None:
        raise Refusal(404, "It is gone", "Somebody has removed it in the meantime.")
    return found


def _action(request: web.Request) -> str:
    action = request.match_info["action"]
    needed = "block" if action == "unblock" else action
    if needed not in request.app[CLUSTER].settings.allowed:
        raise Refusal(403, "This is not allowed here", "Ask the administrator of the cluster.")
    return action


async def _show(request: web.Request, template: str) -> web.StreamResponse:
    """Answer with the page, or with its changes if the browser asks for them."""

    def values() -> dict[str, Any]:
        return {**household(request.app[CLUSTER]), **request.match_info}

    if "live" in request.query:
        return await stream(request, lambda: live_parts(template, values()))
    return page(request, template, values())


@routes.get("/healthz", name="public-health")
async def _health(_: web.Request) -> web.Response:
    """Also without the cluster, because the page has to say that."""
    return web.Response(text="ok")


@routes.get("/login", name="public-login")
async def _login_page(request: web.Request) -> web.Response:
    return page(request, "login", {})


@routes.post("/session", name="public-session")
async def _log_in(request: web.Request) -> web.Response:
    session = await logins.exchange(request.app[CLUSTER], await _field(request, "code"))
    if session is None:
        text = "An invitation works once, and for ten minutes."
        raise Refusal(401, "This invitation is used up", text)
    response, is_secure = _go("/"), request.headers["Origin"].startswith("https:")
    response.set_cookie(
        COOKIE, session, max_age=_COOKIE_SECONDS, httponly=True, samesite="Strict", secure=is_secure
    )
    return response


@routes.post("/logout")
async def _log_out(request: web.Request) -> web.Response:
    cluster = request.app[CLUSTER]
    if login := login_of(request):
        await cluster.api.delete(SECRETS, login["metadata"]["name"], cluster.settings.namespace)
    response = _go("/login")
    response.del_cookie(COOKIE)
    return response


@routes.get("/")
async def _controllers(request: web.Request) -> web.StreamResponse:
    return await _show(request, "controllers")


@routes.get("/controllers/{name}")
async def _controller(request: web.Request) -> web.StreamResponse:
    return await _show(request, "controller")


@routes.post("/controllers/{name}/name")
async def _rename(request: web.Request) -> web.Response:
    controller, alias = _named(request, "controllers"), await _field(request, "alias")
    if len(alias.encode(errors="replace")) > _ALIAS_BYTES or re.search("[\x00-\x1f\x7f]", alias):
        raise Refusal(400, "This name is not possible", "Choose a shorter one, in one line.")
    return await _change(request, controller.name, {"alias": alias or None})


@routes.get("/controllers/{name}/{action:block|unpair}")
async def _question(request: web.Request) -> web.StreamResponse:
    _action(request)
    return await _show(request, "question")


@routes.post("/controllers/{name}/{action:block|unblock|unpair}")
async def _act(request: web.Request) -> web.Response:
    cluster, name = request.app[CLUSTER], _named(request, "controllers").name
    if (action := _action(request)) != "unpair":
        return await _change(request, name, {"trusted": action == "unblock"})
    before = cluster.peripherals.items[name]
    await cluster.api.delete(PERIPHERALS, name)
    await cluster.until(lambda: cluster.peripherals.items.get(name) is not before)
    return _go("/")


async def _change(request: web.Request, name: str, spec: dict[str, Any]) -> web.Response:
    cluster = request.app[CLUSTER]
    await cluster.shown(
        cluster.peripherals, await cluster.api.patch(PERIPHERALS, name, {"spec": spec})
    )
    return _go("/")


@routes.get("/pair")
async def _radios(request: web.Request) -> web.StreamResponse:
    return await _show(request, "radios")


@routes.post("/pair")
async def _open_window(request: web.Request) -> web.Response:
    cluster, radio = request.app[CLUSTER], await _field(request, "radio")
    known = household(cluster)
    if radio not in known["radios"]:
        raise Refusal(404, "This radio is not there", "Go back, and choose another one.")
    # A second tap, or a second phone, joins the window that is open.
    for pairing in known["pairings"].values():
        if pairing.radio == radio and not pairing.has_ended:
            return _go(f"/pair/{pairing.name}")
    name = f"web-{secrets.token_hex(4)}"
    body = {
        "apiVersion": f"{GROUP}/v1alpha1",
        "kind": REQUESTS.kind,
        "metadata": {"name": name, "namespace": cluster.settings.household, "labels": {OWN: ""}},
        "spec": {"adapter": radio, "ttlSecondsAfterFinished": 3600},
    }
    await cluster.shown(cluster.requests, await cluster.api.create(REQUESTS, body))
    return _go(f"/pair/{name}")


@routes.get("/pair/{name}")
async def _pairing(request: web.Request) -> web.StreamResponse:
    return await _show(request, "pairing")


@routes.post("/pair/{name}/{field:device|confirm}")
async def _answer(request: web.Request) -> web.Response:
    cluster, field = request.app[CLUSTER], request.match_info["field"]
    value, pairing = await _field(request, "value"), _named(request, "pairings")
    if field == "device" and value not in (it.address for it in pairing.heard):
        raise Refusal(400, "The radio has not heard this device", "Go back, and choose another.")
    if field == "confirm" and not re.fullmatch("[0-9]{1,16}", value):
        raise Refusal(400, "This is not a number", "Go back, and type only digits.")
    if not pairing.has_ended and not (field == "device" and pairing.chosen):
        patch, namespace = {"spec": {field: value}}, cluster.settings.household
        written = await cluster.api.patch(REQUESTS, pairing.name, patch, namespace)
        await cluster.shown(cluster.requests, written)
    return _go(f"/pair/{pairing.name}")


@routes.post("/pair/{name}/cancel")
async def _cancel(request: web.Request) -> web.Response:
    cluster, name = request.app[CLUSTER], _named(request, "pairings").name
    await cluster.api.delete(REQUESTS, name, cluster.settings.household)
    await cluster.until(lambda: name not in household(cluster)["pairings"])
    return _go("/")
