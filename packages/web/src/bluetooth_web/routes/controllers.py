"""The routes that show, rename, block, unpair and switch off the paired controllers."""

from __future__ import annotations

import re
import unicodedata
from typing import Any

from aiohttp import web
from kubectl_bluetooth.model.kinds.peripherals import DISCONNECT, Peripheral
from kubectl_bluetooth.model.text import readable

from ..cluster import PERIPHERALS
from ..pages import CLUSTER, page
from ..programs import PROGRAMS
from .common import field, go, named, require, routes, show, visible

_ALIAS_BYTES = 248
# Characters that look like spaces, although Unicode classes them as letters or symbols.
_BLANKS = "\u115f\u1160\u2800\u3164\uffa0"


def _action(request: web.Request) -> str:
    """Return the action that the URL names: "block", "unblock", "unpair" or "switch-off".

    Raises Refusal if the administrator has not allowed the action. Switching off is always allowed.
    """
    action = request.match_info["action"]
    if action != "switch-off":
        require(request, "block" if action == "unblock" else action)
    return action


@routes.get("/")
async def _controllers(request: web.Request) -> web.StreamResponse:
    may_play = "play" in request.app[CLUSTER].settings.allowed
    return await show(request, "controllers", with_programs=may_play)


@routes.get("/controllers/{name}")
async def _controller(request: web.Request) -> web.StreamResponse:
    return await show(request, "controller", with_programs=True)


@routes.post("/controllers/{name}/name")
async def _rename(request: web.Request) -> web.Response:
    """Set a controller's alias from the submitted form, and redirect the browser.

    If a workload selects the controller by its old name, a page first asks the user to confirm.
    If the alias is not possible, the form is shown again with the reason.
    """
    controller = named(request, "controllers")
    alias = await field(request, "alias")
    name = controller.name
    is_new = await field(request, "new")
    if fault := _fault_of(alias):
        form = {"name": name, "alias": readable(alias), "fault": fault, "is_new": is_new}
        return page(request, "other_name", form, 400)
    programs = (await request.app[PROGRAMS].read()).values()
    affected = [
        program.name
        for program in programs
        if program.needs_name(controller, alias or controller.own_name)
    ]
    if affected and not await field(request, "confirmed"):
        question = {"controller": controller, "alias": alias, "affected": affected}
        return page(request, "rename", visible(request) | question)
    await _change(request, name, {"spec": {"alias": alias or None}})
    # The controller's own page warns if the name is taken, and says how a program gets the
    # controller. Go there if the user needs either.
    known = visible(request)
    is_taken = name in known["controllers"] and known["controllers"][name].is_name_taken
    has_more = is_taken or is_new or affected
    return go(f"/controllers/{name}" if has_more else "/")


def _fault_of(alias: str) -> str:
    """Return what to do instead if a name cannot be stored or would be invisible, or else ""."""
    if len(alias.encode(errors="replace")) > _ALIAS_BYTES or re.search("[\x00-\x1f\x7f]", alias):
        return "Choose a shorter one, in one line."
    # Unicode's categories C, M and Z are controls, combining marks and spaces.
    if alias and all(unicodedata.category(sign)[0] in "CMZ" or sign in _BLANKS for sign in alias):
        return "It would be invisible. Choose one with letters or digits."
    return ""


@routes.get("/controllers/{name}/{action:block|unpair|switch-off}")
async def _question(request: web.Request) -> web.StreamResponse:
    """Show the page that asks the user to confirm blocking, unpairing or switching off."""
    return await show(request, "question", with_programs=_action(request) != "switch-off")


@routes.post("/controllers/{name}/{action:block|unblock|unpair}")
async def _act(request: web.Request) -> web.Response:
    """Block, unblock or unpair a controller, and redirect to the start page.

    If an unpairing waits for a program, the browser goes to the page that offers the restart.
    """
    cluster = request.app[CLUSTER]
    name = named(request, "controllers").name
    if (action := _action(request)) != "unpair":
        await _change(request, name, {"spec": {"trusted": action == "unblock"}})
        return go("/")
    before = cluster.peripherals.items[name]
    await cluster.api.delete(PERIPHERALS, name)
    await cluster.until(lambda: cluster.peripherals.items.get(name) is not before)
    is_waiting = name in cluster.peripherals.items and Peripheral.parse(before).claims
    return go(f"/controllers/{name}" if is_waiting else "/")


@routes.post("/controllers/{name}/switch-off")
async def _switch_off(request: web.Request) -> web.Response:
    controller = named(request, "controllers")
    if controller.can_switch_off:
        since = Peripheral.parse(
            request.app[CLUSTER].peripherals.items[controller.name]
        ).connected.since
        await _change(request, controller.name, {"metadata": {"annotations": {DISCONNECT: since}}})
    return go(f"/controllers/{controller.name}")


async def _change(request: web.Request, name: str, patch: dict[str, Any]) -> None:
    """Patch a Peripheral, and wait briefly until the watch cache contains the change."""
    cluster = request.app[CLUSTER]
    await cluster.shown(cluster.peripherals, await cluster.api.patch(PERIPHERALS, name, patch))
