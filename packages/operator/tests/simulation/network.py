"""What lies between an operator and the API server: delays, errors, and watches that go silent."""

from __future__ import annotations

import asyncio
import json
import math
import re
import time
from collections.abc import AsyncIterator, Callable
from contextlib import asynccontextmanager
from dataclasses import dataclass, field
from typing import Any

from draplugin.kube import ApiError, Unavailable

from .server import KINDS, Server, matches, now

LATENCY = 0.02  # seconds to the API server, and as many back
_PATH = re.compile(r"/api(?:s/[^/]+)?/[^/]+(?:/namespaces/[^/]+(?=/))?/(\w+)/?([^/]*)/?(\w*)")


@dataclass
class Watch:
    """An open watch. It delivers nothing before `silent_until`, and then ends with `error`."""

    kind: str
    silent_until: float = 0.0
    error: int = 0
    woken: asyncio.Event = field(default_factory=asyncio.Event)

    def stall(self, seconds: float = math.inf, error: int = 0) -> None:
        self.silent_until, self.error = now() + seconds, error
        self.woken.set()


class Network:
    """The network of one node. `errors` answer its next requests, and `requests` has them all.

    `lag` returns the seconds by which the events of a watch with this query are late.
    """

    def __init__(self, server: Server) -> None:
        self.server = server
        self.is_online = True
        self.errors: list[ApiError] = []
        self.watches: list[Watch] = []
        self.requests: list[tuple[str, str]] = []
        self.lag: Callable[[dict], float] = lambda _: 0

    def connect(self) -> Connection:
        return Connection(self)

    def go_offline(self) -> None:
        """Lose all packets. No connection is closed, and the present ones never work again."""
        self.is_online = False
        for watch in self.watches:
            watch.stall()


class Connection:
    """Replaces the Transport of one process. After `kill` no call lands and no call returns."""

    def __init__(self, network: Network) -> None:
        self._network, self._server, self._is_alive = network, network.server, True

    @property
    def clock_offset(self) -> float:
        return now() - time.time()

    def kill(self) -> None:
        self._is_alive = False

    async def close(self) -> None:
        """Do nothing: there is no socket."""

    async def request(
        self,
        method: str,
        path: str,
        *,
        query=(),
        body=None,
        content_type="",
        timeout=30.0,
        parse=json.loads,
    ) -> Any:
        self._network.requests.append((method, path))
        await self._arrive(timeout)
        try:
            answer = self._serve(method, path, dict(query), body, content_type)
            return parse(json.dumps(answer).encode())
        finally:
            await self._travel(timeout)

    def _serve(self, method: str, path: str, query: dict, body: Any, content_type: str) -> Any:
        server = self._server
        if path == "/apis/resource.k8s.io":
            return {"versions": [{"version": "v1"}]}
        if path == "/apis/resource.k8s.io/v1":
            return {"resources": [{"name": "devicetaintrules"}] if server.has_taint_rules else []}
        if path == "/version":
            return {"major": "1", "minor": server.minor_version}
        plural, name, subresource = _PATH.fullmatch(path).groups()
        kind = KINDS[plural]
        if method == "GET" and not name:
            items = [v for k, v in server.stored.items() if k[0] == kind and matches(v, query)]
            metadata = {"resourceVersion": str(len(server.log))}
            return {"kind": f"{kind}List", "items": items, "metadata": metadata}
        if method == "PATCH" and "apply" in content_type:
            return server.apply(kind, name, body, status=bool(subresource))
        return {
            "GET": lambda: server.get(kind, name),
            "POST": lambda: server.post(kind, body),
            "PUT": lambda: server.put(kind, name, body),
            "PATCH": lambda: server.merge(kind, name, body),
            "DELETE": lambda: server.remove(kind, name, (body or {}).get("preconditions", {})),
        }[method]()

    @asynccontextmanager
    async def lines(self, path: str, *, query, timeout: float) -> AsyncIterator[Any]:
        self._network.requests.append(("WATCH", path))
        await self._arrive(15)
        watch = Watch(KINDS[_PATH.fullmatch(path)[1]])

        def changed() -> None:
            if self._server.log[-1][0][0] == watch.kind:
                watch.woken.set()

        self._network.watches.append(watch)
        self._server.watchers.append(changed)
        try:
            yield self._events(watch, dict(query), now() + timeout)
        finally:
            self._network.watches[:] = [w for w in self._network.watches if w is not watch]
            self._server.watchers.remove(changed)

    async def _events(self, watch: Watch, query: dict, gives_up_at: float) -> AsyncIterator[bytes]:
        log, seen = self._server.log, int(query["resourceVersion"])
        ends_at = now() + int(query["timeoutSeconds"])
        while True:
            watch.woken.clear()
            lag, known = self._network.lag(query), len(log)
            await asyncio.sleep(LATENCY + lag)
            is_silent = now() < watch.silent_until
            if now() >= gives_up_at or not self._server.available:
                raise Unavailable("the watch has ended")
            if watch.error and not is_silent:
                yield _line("ERROR", {"code": watch.error})
            while not is_silent and seen < (min(known, len(log)) if lag else len(log)):
                (kind, _), before, after = log[seen]
                seen += 1
                if kind == watch.kind and matches(after, query):
                    yield _line("MODIFIED" if matches(before, query) else "ADDED", after)
                elif kind == watch.kind and matches(before, query):
                    metadata = {**before["metadata"], "resourceVersion": str(seen)}
                    yield _line("DELETED", {**before, "metadata": metadata})
            if not is_silent and now() >= ends_at:
                return
            until = min(watch.silent_until, gives_up_at) if is_silent else ends_at
            timer = asyncio.get_running_loop().call_later(until - now(), watch.woken.set)
            try:
                await watch.woken.wait()
            finally:
                timer.cancel()

    async def _arrive(self, timeout: float) -> None:
        await self._travel(timeout)
        if not self._server.available:
            raise Unavailable("connection refused")
        if self._network.errors:
            raise self._network.errors.pop(0)

    async def _travel(self, timeout: float) -> None:
        if not asyncio.current_task().cancelling():
            await asyncio.sleep(LATENCY)
            if not self._is_alive:
                await asyncio.Event().wait()
            if not self._network.is_online:
                await asyncio.sleep(timeout)
                raise Unavailable("timeout")


def _line(kind: str, found: Any) -> bytes:
    return json.dumps({"type": kind, "object": found}).encode()
