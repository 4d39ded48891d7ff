"""The route that gives a gamepad another player number, in the running game."""

from __future__ import annotations

from contextlib import suppress

from aiohttp import web
from draplugin.kube import ApiError
from kubectl_bluetooth.model.kinds.peripherals import PLAYER, Peripheral

from ..cluster import PERIPHERALS, Cluster
from ..pages import CLUSTER, Refusal
from ..views import Controller
from .common import field, go, named, routes

# The seconds for which a tap waits for the operator, which answers within one if it runs.
ANSWER_WITHIN = 10.0


@routes.post("/controllers/{name}/player")
async def _player(request: web.Request) -> web.Response:
    """Ask the operator for the submitted player number, and redirect when the gamepad has it.

    Raises Refusal if the gamepad does not get the number.
    """
    text = await field(request, "player")
    controller: Controller = named(request, "controllers")
    if text not in map(str, controller.players):
        raise _refusal(controller)
    cluster = request.app[CLUSTER]
    is_answered = False
    try:
        is_answered = await _ask(cluster, controller.name, text)
    finally:
        if not is_answered:
            with suppress(ApiError):  # the operator ignores the request after a minute anyway
                await _write(cluster, controller.name, None)
    if not is_answered:
        raise Refusal(503, "The computer does not answer", "Try again in a minute.")
    controller = named(request, "controllers")
    if not controller.is_player_confirmed or str(controller.player) != text:
        raise _refusal(controller)
    return go(f"/controllers/{controller.name}")


async def _ask(cluster: Cluster, name: str, player: str) -> bool:
    """Write the request, and return whether the operator has removed it in time."""

    def has_request() -> bool:
        item = cluster.peripherals.items.get(name)
        return item is not None and Peripheral.parse(item).has_player_request

    if has_request():
        await _write(cluster, name, None)  # writing the same value again would not renew its time
    version = await _write(cluster, name, player)

    def is_answered() -> bool:
        return cluster.peripherals.includes(version) and not has_request()

    await cluster.until(is_answered, ANSWER_WITHIN)
    return is_answered()


async def _write(cluster: Cluster, name: str, player: str | None) -> str:
    """Set or remove the request of a Peripheral, and return its new resource version."""
    patch = {"metadata": {"annotations": {PLAYER: player}}}
    return str((await cluster.api.patch(PERIPHERALS, name, patch))["metadata"]["resourceVersion"])


def _refusal(controller: Controller) -> Refusal:
    text = controller.why_player_stays or "Go back, and choose one of the numbers again."
    return Refusal(409, "The player was not changed", text, back=f"/controllers/{controller.name}")
