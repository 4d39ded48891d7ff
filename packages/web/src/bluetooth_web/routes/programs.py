"""The routes that let a program play, or restart it so that it gets or releases a controller."""

from __future__ import annotations

from aiohttp import web

from ..offers import Offer, play_offer, restart_offer
from ..pages import CLUSTER, Refusal
from ..programs import PROGRAMS, key_of
from ..turns import TURNS
from .common import field, go, named, require, routes, show, visible


def _require_restart(request: web.Request) -> None:
    """Raise Refusal unless the page may restart programs, or may stop and start them."""
    require(request, "play" if "play" in request.app[CLUSTER].settings.allowed else "restart")


def _is_second_tap(request: web.Request) -> bool:
    """Return whether the steps for the request's program are going on already.

    Raises Refusal if the steps for another program are going on.
    """
    current = request.app[TURNS].current
    if current is None:
        return False
    if key_of(current.turn.workload) != request.match_info["program"]:
        text = f"{current.turn.workload.name} is about to start. Try again in a moment."
        raise Refusal(409, "Somebody else was faster", text)
    return True


async def _is_agreed(request: web.Request, offer: Offer) -> bool:
    """Return whether the question that the user has answered named everything that would close."""
    answered = await field(request, "closes") if request.can_read_body else ""
    return set(offer.consent.split()) <= set(answered.split())


@routes.get("/programs/{program}")
@routes.get("/programs/{program}/instead-of/{other}")
async def _play_question(request: web.Request) -> web.StreamResponse:
    """Show the page that says what "Play" closes, and asks the user to confirm."""
    require(request, "play")
    return await show(request, "play", with_programs=True)


@routes.post("/programs/{program}")
@routes.post("/programs/{program}/instead-of/{other}")
async def _play(request: web.Request) -> web.Response:
    require(request, "play")
    turns = request.app[TURNS]
    async with turns.deciding:
        now = request.app[CLUSTER].clock()
        programs = await request.app[PROGRAMS].read(is_fresh=True)
        program = programs.get(request.match_info["program"])
        other = programs.get(request.match_info.get("other", ""))
        if program is None or not program.may_play:
            raise Refusal(404, "This program is not there", "Go back, and look again.")
        if not (_is_second_tap(request) or program.has_just_restarted(now)):
            offer = play_offer(program, visible(request)["controllers"], other)
            if offer.refusal or not await _is_agreed(request, offer):
                return go(
                    f"/programs/{program.key}" + (f"/instead-of/{other.key}" if other else "")
                )
            if offer.turn.moves:
                await turns.begin(offer.turn)
    return go(f"/programs/{program.key}/result")


@routes.get("/programs/{program}/result")
async def _play_result(request: web.Request) -> web.StreamResponse:
    """Show whether the program has started with controllers, and offer the way back."""
    require(request, "play")
    return await show(request, "played", with_programs=True)


@routes.get("/controllers/{name}/programs/{program}")
async def _question(request: web.Request) -> web.StreamResponse:
    """Show the page that asks the user to confirm the restart of a workload."""
    _require_restart(request)
    return await show(request, "restart", with_programs=True)


@routes.post("/controllers/{name}/programs/{program}")
async def _restart(request: web.Request) -> web.Response:
    _require_restart(request)
    turns = request.app[TURNS]
    async with turns.deciding:
        now = request.app[CLUSTER].clock()
        program = (await request.app[PROGRAMS].read(is_fresh=True)).get(
            request.match_info["program"]
        )
        controller = named(request, "controllers")
        is_known = program is not None and (program.may_restart or program.may_play)
        if program is None or not is_known or not program.could_use(controller):
            raise Refusal(
                404, "This program cannot use this controller", "Go back, and look again."
            )
        path = f"/controllers/{controller.name}/programs/{program.key}"
        offer = restart_offer(program, controller)
        if offer is not None and not (_is_second_tap(request) or program.has_just_restarted(now)):
            if offer.refusal or (
                offer.turn.stopped_others and not await _is_agreed(request, offer)
            ):
                return go(path)
            await turns.begin(offer.turn)
    return go(f"{path}/result")


@routes.get("/controllers/{name}/programs/{program}/result")
async def _result(request: web.Request) -> web.StreamResponse:
    """Show whether the restarted workload has taken the controller."""
    _require_restart(request)
    return await show(request, "restarted", with_programs=True)
