"""The routes for pairing a device.

Each login gets its own PairingRequests, so that several people can pair at once.
"""

from __future__ import annotations

import re
import secrets

from aiohttp import web
from kubectl_bluetooth.model.objects import GROUP

from ..cluster import OWN, REQUESTS
from ..invitation_exchange import label_of
from ..middleware import login_of
from ..pages import CLUSTER, Refusal
from .common import field, go, named, routes, show, visible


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
    chosen one, or if somebody else has chosen this device.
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
    cluster = request.app[CLUSTER]
    name = named(request, "pairings").name
    await cluster.api.delete(REQUESTS, name, cluster.settings.household)
    await cluster.until(lambda: name not in visible(request)["pairings"])
    return go("/")
