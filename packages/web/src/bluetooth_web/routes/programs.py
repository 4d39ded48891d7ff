"""The routes that restart a workload, so that it gets a controller."""

from __future__ import annotations

from aiohttp import web

from ..pages import Refusal
from ..programs import PROGRAMS, Program
from ..views import Controller
from .common import go, named, require, routes, show


def _is_offered(program: Program, controller: Controller) -> bool:
    """Return whether the page may restart a workload that uses or could use this controller."""
    return program.may_restart and (program.wants(controller) or program.has(controller))


@routes.get("/controllers/{name}/programs/{program}")
async def _question(request: web.Request) -> web.StreamResponse:
    """Show the page that asks the user to confirm the restart of a workload."""
    require(request, "restart")
    return await show(request, "restart", with_programs=True)


@routes.post("/controllers/{name}/programs/{program}")
async def _restart(request: web.Request) -> web.Response:
    require(request, "restart")
    programs = request.app[PROGRAMS]
    async with programs.restarting:
        program = (await programs.read(is_fresh=True)).get(request.match_info["program"])
        controller = named(request, "controllers")
        if program is None or not _is_offered(program, controller):
            raise Refusal(
                404, "This program cannot use this controller", "Go back, and look again."
            )
        # A second tap must not restart the workload again.
        if not (controller.users or program.has_just_restarted):
            await programs.restart(program)
    return go(f"/controllers/{controller.name}/programs/{program.key}/result")


@routes.get("/controllers/{name}/programs/{program}/result")
async def _result(request: web.Request) -> web.StreamResponse:
    """Show whether the restarted workload has taken the controller."""
    require(request, "restart")
    return await show(request, "restarted", with_programs=True)
