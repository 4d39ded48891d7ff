"""The nodes of the simulation on a real API server, with the permissions of the operator."""

from __future__ import annotations

import asyncio
import json
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from typing import Any

import pytest
from bluetooth_operator.act.api import leadership, node_lease
from draplugin.kube import Api, Change, Resource, Unavailable
from draplugin.kube._transport import Endpoint, Transport

from ..simulation.network import Network
from ..simulation.server import Server


class LeaseClock:
    """The clock by which Leases expire. It counts rounds of renewals instead of seconds.

    A round ends when every running operator has tried to renew its Lease. So the Lease of an
    operator that reaches the server never expires, however slow the machine is.
    """

    ROUND, LEASE = 0.5, 8  # the shortest round in seconds, and the rounds that a Lease lasts

    def __init__(self, monkeypatch: pytest.MonkeyPatch) -> None:
        self.rounds = 0
        self._has_tried: dict[node_lease.NodeLease, bool] = {}
        run, renew = node_lease.NodeLease.run, node_lease.NodeLease._renew

        async def watched_run(operator: node_lease.NodeLease) -> None:
            self._has_tried[operator] = False
            try:
                await run(operator)
            finally:
                del self._has_tried[operator]

        async def watched_renew(operator: node_lease.NodeLease) -> None:
            try:
                await renew(operator)
            finally:
                self._has_tried[operator] = True

        monkeypatch.setattr(node_lease.NodeLease, "run", watched_run)
        monkeypatch.setattr(node_lease.NodeLease, "_renew", watched_renew)
        monkeypatch.setattr(node_lease, "RENEW_EVERY", self.ROUND)
        monkeypatch.setattr(node_lease, "RETRY_AFTER", self.ROUND)
        monkeypatch.setattr(leadership, "_now", lambda: self.rounds)
        monkeypatch.setattr(leadership, "GONE_AFTER", self.LEASE)
        monkeypatch.setattr(leadership, "LEAD_FOR", self.LEASE * 0.75)

    async def run(self) -> None:
        while True:
            await asyncio.sleep(self.ROUND)
            while not all(self._has_tried.values()):  # noqa: ASYNC110
                await asyncio.sleep(0.02)
            self._has_tried.update(dict.fromkeys(self._has_tried, False))
            self.rounds += 1

    async def wait_as_long_as_a_lease_lasts(self) -> None:
        end = self.rounds + self.LEASE
        while self.rounds < end:  # noqa: ASYNC110
            await asyncio.sleep(0.1)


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

    async def request(self, method: str, path: str, *, parse=json.loads, **options: Any) -> Any:
        def record(data: bytes) -> Any:
            self._network.received.append(data.decode())
            return parse(data)

        self._begin(method, path)
        return await super().request(method, path, parse=record, **options)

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
