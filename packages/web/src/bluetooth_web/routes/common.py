"""The route table of the web page, and helper functions for its request handlers."""

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path
from typing import Any

from aiohttp import web

from ..invitation_exchange import label_of
from ..middleware import login_of
from ..open_page_updates import stream
from ..pages import CLUSTER, Refusal, Values, household, page
from ..programs import PROGRAMS
from ..renderings import RENDERINGS
from ..turns import TURNS

routes = web.RouteTableDef()
routes.static("/static", Path(__file__).parent.with_name("static"), name="public-files")


@routes.get("/healthz", name="public-health")
async def _health(_: web.Request) -> web.Response:
    """Answer the health probe with "ok", even if the API server is unreachable.

    The page has to stay available then, so that it can tell its users about the outage.
    """
    return web.Response(text="ok")


def go(location: str) -> web.Response:
    """Return a response that redirects the browser to `location`, with status 303."""
    return web.Response(status=303, headers={"Location": location})


async def field(request: web.Request, name: str) -> str:
    """Return a field of the submitted form without surrounding spaces; empty if it is missing.

    Raises an HTTP client error if the body is not a valid URL-encoded form.
    """
    if request.content_type != "application/x-www-form-urlencoded":
        raise web.HTTPUnsupportedMediaType
    try:
        return str((await request.post()).get(name, "")).strip()
    except (ValueError, LookupError):
        raise web.HTTPBadRequest from None


def visible(request: web.Request) -> dict[str, Any]:
    """Return the radios, controllers and pairings that the logged-in user may see, for a template.

    The result also says which actions are allowed, and whether the cluster and the operator answer.
    """
    return household(request.app[CLUSTER], label_of(login_of(request)))


def named(request: web.Request, kind: str) -> Any:
    """Return the controller or the pairing whose name is in the request's URL.

    `kind` is "controllers" or "pairings". Raises Refusal with status 404 if the object does not
    exist or the login may not see it.
    """
    found = visible(request)[kind].get(request.match_info["name"])
    if found is None:
        raise Refusal(404, "It is gone", "Somebody has removed it in the meantime.")
    return found


def require(request: web.Request, action: str) -> None:
    """Raise Refusal unless the administrator has allowed an action such as "unpair"."""
    if action not in request.app[CLUSTER].settings.allowed:
        raise Refusal(403, "This is not allowed here", "Ask the administrator of the cluster.")


async def show(
    request: web.Request, template: str, *, with_programs: bool = False
) -> web.StreamResponse:
    """Respond with a rendered template or, for a URL with `?live`, with a stream of its changes.

    The stream consists of server-sent events. With `with_programs`, the template also gets the
    workloads that `kubectl bluetooth use` has given controllers to.
    """

    programs = request.app[PROGRAMS]
    renderings = request.app[RENDERINGS]
    mark = label_of(login_of(request))

    def values(known: Values) -> Values:
        about_programs = {
            "programs": programs.current() if with_programs else {},
            "forbidden": programs.forbidden if with_programs else (),
            "attempts": request.app[TURNS].attempts(),
        }
        return {**known, **request.match_info, **about_programs}

    async def parts() -> Mapping[str, str]:
        if with_programs:
            await programs.poll()
        return renderings.parts(request.path, template, values(renderings.household(mark)))

    if with_programs:
        await programs.read()
    if "live" in request.query:
        return await stream(request, parts)
    return page(request, template, values(visible(request)))
