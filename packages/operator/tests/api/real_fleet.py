"""The nodes of the simulation on a real API server, with the permissions of the operator."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from typing import Any

from draplugin.kube import Api, Change, Resource, Unavailable
from draplugin.kube.transport import Endpoint, Transport

from ..simulation.network import Network
from ..simulation.server import Server


class ServerCopy(Server):
    """Has what watches of the real server report, and sends the writes of a test there."""

    def __init__(self, api: Api) -> None:
        super().__init__()
        self._api, self.writes, self.watches = api, [], []

    def record(self, kind: str, change: Change) -> None:
        key = kind, change.object["metadata"]["name"]
        before, after = self.stored.pop(key, None), change.object
        if change.kind != "deleted":
            self.stored[key] = after
        self.log.append((key, before, self.stored.get(key)))

    def create(self, resource: Resource, body: Any) -> None:
        kind = {"apiVersion": resource.api_version, "kind": resource.kind}
        self.writes.append(asyncio.create_task(self._api.create(resource, kind | body)))

    def update(self, resource: Resource, name: str, **fields: Any) -> None:
        self.writes.append(asyncio.create_task(self._api.patch(resource, name, fields)))

    def delete(self, resource: Resource, name: str) -> None:
        self.writes.append(asyncio.create_task(self._api.delete(resource, name)))


class RealNetwork(Network):
    """`received` has each answer and each event. Events of the resources in `held` have to wait."""

    def __init__(self, endpoint: Endpoint) -> None:
        super().__init__(None)
        self._endpoint = endpoint
        self.received: list[str] = []
        self.held: set[str] = set()

    async def endpoint(self, _: object = None) -> Endpoint:
        return self._endpoint

    def connect(self) -> RealConnection:
        return RealConnection(self)


class RealConnection(Transport):
    def __init__(self, network: RealNetwork) -> None:
        super().__init__(network)
        self._network = network

    def kill(self) -> None:
        """Do nothing: the calls are cancelled."""

    async def request(self, method: str, path: str, **options: Any) -> Any:
        self._begin(method, path)
        answer = await super().request(method, path, **options)
        self._network.received.append(str(answer))
        return answer

    @asynccontextmanager
    async def lines(self, path: str, **options: Any) -> AsyncIterator[Any]:
        async def delayed(lines: AsyncIterator[bytes]) -> AsyncIterator[bytes]:
            async for line in lines:
                while path.rpartition("/")[2] in self._network.held:  # noqa: ASYNC110
                    await asyncio.sleep(0.05)
                await asyncio.sleep(self._network.lag(dict(options["query"])))
                self._network.received.append(line.decode())
                yield line

        self._begin("WATCH", path)
        async with super().lines(path, **options) as lines:
            yield delayed(lines)

    def _begin(self, method: str, path: str) -> None:
        if not self._network.is_online:
            raise Unavailable("no route to host")
        self._network.requests.append((method, path))
