"""The routes for pairing a device.

Each login gets its own PairingRequests, so that several people can pair at once.
"""

from __future__ import annotations

import asyncio
import logging
import re
import secrets
from collections.abc import AsyncIterator

from aiohttp import web
from draplugin.kube import ApiError, NotFound
from kubectl_bluetooth.model.kinds.pairing_requests import Request
from kubectl_bluetooth.model.names import GROUP, name_of

from ..cluster import OWN, REQUESTS, Cluster
from ..invitation_exchange import label_of
from ..middleware import login_of
from ..pages import CLUSTER, Refusal
from .common import field, go, named, routes, show, visible

_LOOK_AGAIN_AFTER = 10.0  # seconds
_log = logging.getLogger(__name__)


@routes.get("/pair")
async def _radios(request: web.Request) -> web.StreamResponse:
    return await show(request, "radios")


@routes.post("/pair")
async def _open_window(request: web.Request) -> web.Response:
    cluster = request.app[CLUSTER]
    radio = await field(request, "radio")
    async with cluster.requests_lock:
        known = visible(request)
        if radio not in known["radios"] or known["radios"][radio].is_unused:
            raise Refusal(404, "This radio is not there", "Go back, and choose another one.")
        # After a second tap, go to the window that this login has already opened.
        for pairing in known["pairings"].values():
            if pairing.radio == radio and not pairing.has_ended:
                return go(f"/pair/{pairing.name}")
        name = f"web-{secrets.token_hex(4)}"
        labels = {OWN: label_of(login_of(request))}
        body = {
            "apiVersion": f"{GROUP}/v1alpha1",
            "kind": REQUESTS.kind,
            "metadata": {"name": name, "namespace": cluster.settings.household, "labels": labels},
            "spec": {"adapter": radio, "ttlSecondsAfterFinished": 3600},
        }
        await cluster.shown(cluster.requests, await cluster.api.create(REQUESTS, body))
    return go(f"/pair/{name}")


@routes.get("/pair/{name}")
async def _pairing(request: web.Request) -> web.StreamResponse:
    return await show(request, "pairing")


@routes.post("/pair/{name}/{field:device|confirm}")
async def _answer(request: web.Request) -> web.Response:
    """Write the user's chosen device, or a passkey or PIN, into the spec of the PairingRequest.

    The answer is ignored if the request has ended. A device is also ignored if the user has already
    chosen one, or if somebody else has chosen this device. A device that is blocked or is being
    unpaired is not paired; the browser goes to its page instead.
    """
    cluster = request.app[CLUSTER]
    key = request.match_info["field"]
    value = await field(request, "value")
    async with cluster.requests_lock:
        pairing = named(request, "pairings")
        back = f"/pair/{pairing.name}"
        device_seen = next((device for device in pairing.heard if device.address == value), None)
        if key == "device" and device_seen is None:
            text = "Go back, and choose another."
            raise Refusal(400, "The radio has not found this device", text, back=back)
        if key == "confirm" and not re.fullmatch("[0-9]{1,16}", value):
            raise Refusal(400, "This is not a number", "Go back, and type only digits.", back=back)
        if key == "device" and device_seen is not None and device_seen.obstacle:
            return go(f"/controllers/{name_of(value)}")
        is_too_late = (
            key == "device" and device_seen is not None and (pairing.chosen or device_seen.is_taken)
        )
        if not (pairing.has_ended or is_too_late):
            patch = {"spec": {key: value}}
            namespace = cluster.settings.household
            written = await cluster.api.patch(REQUESTS, pairing.name, patch, namespace)
            await cluster.shown(cluster.requests, written)
    return go(back)


@routes.post("/pair/{name}/cancel")
async def _cancel(request: web.Request) -> web.Response:
    """Cancel a pairing. If that may be too late, stay on its page, which shows the result."""
    name = request.match_info["name"]
    # After a second tap, the request is gone.
    if name in visible(request)["pairings"] and not await _close(request.app[CLUSTER], name):
        return go(f"/pair/{name}")
    return go("/")


async def _close(cluster: Cluster, name: str) -> bool:
    """Cancel a request, and delete it if it cannot have paired. Return whether it is gone."""
    namespace = cluster.settings.household
    try:
        written = await cluster.api.patch(REQUESTS, name, {"spec": {"cancel": True}}, namespace)
    except NotFound:
        return True
    if Request.parse(written).may_be_too_late:
        await cluster.shown(cluster.requests, written)
        return False
    await cluster.api.delete(REQUESTS, name, namespace)
    cached = cluster.requests
    await cluster.until(
        lambda: all(item["metadata"]["name"] != name for item in cached.items.values())
    )
    return True


async def closing_after_logout(app: web.Application) -> AsyncIterator[None]:
    """Cancel the open pairings of each login that is revoked. This is for `cleanup_ctx`."""
    task = asyncio.create_task(_close_after_logout(app[CLUSTER]))
    yield
    task.cancel()


async def _close_after_logout(cluster: Cluster) -> None:
    # Only logins that this page has seen count, because another page may use the same household.
    seen: set[str] = set()
    while True:
        valid = set(map(label_of, cluster.logins.items.values()))
        seen |= valid
        for item in list(cluster.requests.items.values()):
            pairing = Request.parse(item)
            is_revoked = item["metadata"]["labels"][OWN] in seen - valid
            if is_revoked and not (pairing.finished or pairing.is_canceled):
                try:
                    await _close(cluster, pairing.name)
                except ApiError as error:
                    _log.warning("PairingRequest %s was not cancelled: %s", pairing.name, error)
        await cluster.changed(_LOOK_AGAIN_AFTER)
