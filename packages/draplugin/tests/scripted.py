"""An HTTP server that sends the responses set by a test, and records all requests.

It does not implement the Kubernetes API; tests/api use a real API server. This one can produce errors
that a real server does not produce on demand.
"""

from __future__ import annotations

import asyncio
import json
import ssl
from collections.abc import Awaitable, Callable
from typing import Any

from aiohttp import web
from draplugin.kube import Api
from draplugin.kube._transport import Endpoint, Transport

Reply = Callable[[web.Request], Awaitable[web.StreamResponse]]
DRA = "/apis/resource.k8s.io/v1"


def json_reply(body: Any, status: int = 200, **headers: str) -> Reply:
    """Reply with a complete JSON response."""

    async def reply(_: web.Request) -> web.StreamResponse:
        return web.json_response(body, status=status, headers=headers)

    return reply


def status(code: int, reason: str = "", message: str = "", **headers: str) -> Reply:
    """Reply with an error and a Status object, like the API server."""
    body = {"kind": "Status", "status": "Failure", "code": code, "reason": reason}
    return json_reply({**body, "message": message or reason}, code, **headers)


def stream(*parts: bytes | dict[str, Any], stay: float = 0.0, cut: bool = False) -> Reply:
    """Reply to a watch with lines of JSON.

    The connection stays open for `stay` seconds, and is then closed, or aborted with `cut`.
    """

    async def reply(request: web.Request) -> web.StreamResponse:
        response = web.StreamResponse(headers={"Content-Type": "application/json"})
        await response.prepare(request)
        for part in parts:
            await response.write(
                part if isinstance(part, bytes) else json.dumps(part).encode() + b"\n"
            )
        await asyncio.sleep(stay)
        if cut and request.transport is not None:
            request.transport.abort()
        return response

    return reply


def drop_connection() -> Reply:
    """Close the connection without a response."""

    async def reply(request: web.Request) -> web.StreamResponse:
        if request.transport is not None:
            request.transport.abort()
        return web.Response()

    return reply


class NoCredentials:
    """The credentials for a server that requires none."""

    def __init__(self, url: str) -> None:
        self._endpoint = Endpoint(url)

    async def endpoint(self, _: Endpoint | None = None, /) -> Endpoint:
        return self._endpoint


class ScriptedServer:
    """An HTTP server with a list of replies for each method and path; the last one is repeated.

    With `tls`, it is an HTTPS server, and `client_names` has the common name in the certificate of
    each request's client.
    """

    def __init__(self, tls: ssl.SSLContext | None = None) -> None:
        self._tls = tls
        self.client_names: list[str] = []
        self.requests: list[web.Request] = []
        self.bodies: list[Any] = []
        self._scripts: dict[str, list[Reply]] = {}
        self._runner: web.AppRunner | None = None
        self.url = ""
        self._apis: list[Api] = []
        groups = {"versions": [{"groupVersion": DRA[6:], "version": "v1"}]}
        self.on("GET", "/apis/resource.k8s.io", json_reply(groups))

    def on(self, method: str, path: str, *replies: Reply) -> None:
        """Set the replies for a method and path; the method of watches is `WATCH`."""
        self._scripts[f"{method} {path}"] = list(replies)

    def set_object(self, path: str, body: Any) -> None:
        """Set the object that GET requests of the path return."""
        self.on("GET", path, json_reply(body))

    def requests_to(self, method: str, path: str) -> list[web.Request]:
        """Return the requests that the server has received with this method and path."""
        return [r for r in self.requests if _key(r) == f"{method} {path}"]

    def api(self, timeout: float = 5.0) -> Api:
        """Return a client for this server; it is closed together with the server."""
        api = Api(Transport(NoCredentials(self.url)), timeout=timeout)
        self._apis.append(api)
        return api

    async def __aenter__(self) -> ScriptedServer:
        app = web.Application()
        app.router.add_route("*", "/{tail:.*}", self._serve)
        self._runner = web.AppRunner(app, shutdown_timeout=0.1)
        await self._runner.setup()
        site = web.TCPSite(self._runner, "127.0.0.1", 0, ssl_context=self._tls)
        await site.start()
        host, port = self._runner.addresses[0][:2]
        self.url = f"{'https' if self._tls else 'http'}://{host}:{port}"
        return self

    async def __aexit__(self, *exc: object) -> None:
        for api in self._apis:
            await api.close()
        assert self._runner is not None
        await self._runner.cleanup()

    async def _serve(self, request: web.Request) -> web.StreamResponse:
        self.requests.append(request)
        certificate = request.get_extra_info("peercert") or {}
        self.client_names += [value for ((_, value),) in certificate.get("subject", ())]
        text = await request.text()
        is_form = request.content_type == "application/x-www-form-urlencoded"
        self.bodies.append(text if is_form else json.loads(text or "null"))
        script = self._scripts.get(_key(request))
        if not script:
            return await status(404, "NotFound", f"{_key(request)} does not exist")(request)
        reply = script.pop(0) if len(script) > 1 else script[0]
        return await reply(request)


def _key(request: web.Request) -> str:
    method = "WATCH" if request.query.get("watch") == "true" else request.method
    return f"{method} {request.path}"
