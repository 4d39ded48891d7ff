"""The Leases of the operators: which nodes have a running operator, and who is the leader."""

from __future__ import annotations

import asyncio
from collections.abc import Mapping
from typing import Any

import pytest
from bluetooth_operator.act.presence import Presence
from bluezclient import Address
from draplugin.kube import LEASES, Resource, Unavailable

from .fakes import FakeApi

RADIO = Address("04:4A:69:66:92:27")
pytestmark = pytest.mark.looptime


class LeaseServer(FakeApi):
    """An API server with two Nodes, where an applied Lease can be read."""

    def __init__(self) -> None:
        super().__init__()
        for name in ("one", "two"):
            self.objects["Node", name] = {
                "apiVersion": "v1",
                "kind": "Node",
                "metadata": {"name": name, "uid": f"uid-{name}"},
            }

    async def apply(self, resource: Resource, body: Mapping[str, Any]) -> None:
        await super().apply(resource, body)
        self.objects[resource.kind, body["metadata"]["name"]] = body


class Operator:
    """The presence of one operator; `changes` has the time and the nodes of each change."""

    def __init__(self, api: FakeApi, node: str, *radios: Address) -> None:
        self.radios = list(radios)
        self.changes: list[tuple[int, list[str]]] = []
        self.presence = Presence(
            api,  # type: ignore[arg-type]
            "bluetooth-system",
            node,
            lambda: self.radios,
            self._changed,
        )
        self.task = asyncio.create_task(self.presence.run())

    def _changed(self) -> None:
        now = round(asyncio.get_running_loop().time())
        self.changes.append((now, sorted(self.presence.operators or {})))

    async def stop(self) -> None:
        self.task.cancel()
        await asyncio.wait({self.task})


async def test_an_operator_is_gone_a_minute_after_its_last_renewal() -> None:
    api = LeaseServer()
    one = Operator(api, "one")
    await asyncio.sleep(5)
    two = Operator(api, "two")
    await asyncio.sleep(20)
    await one.stop()
    await asyncio.sleep(90)
    await two.stop()
    assert one.changes == [(0, ["one"]), (15, ["one", "two"])]
    # The last renewal was at 15 s; the other operator read it at 20 s.
    assert two.changes == [(5, ["one", "two"]), (80, ["two"])]


async def test_nobody_is_gone_after_the_api_server_was_away_for_minutes() -> None:
    api = LeaseServer()
    one, two = Operator(api, "one"), Operator(api, "two")
    await asyncio.sleep(20)
    api.errors["apply"] = [Unavailable("no answer") for _ in range(40)]
    await asyncio.sleep(600)
    assert not api.errors["apply"]
    await one.stop()
    await two.stop()
    assert one.changes == [(0, ["one"]), (15, ["one", "two"])]
    assert two.changes == [(0, ["one", "two"])]


async def test_a_lease_lists_the_radios_of_the_node_and_is_deleted_with_it() -> None:
    api = LeaseServer()
    operator = Operator(api, "one", RADIO)
    await asyncio.sleep(1)
    lease = api.objects[LEASES.kind, "one"]
    assert lease["metadata"] == {
        "name": "one",
        "namespace": "bluetooth-system",
        "ownerReferences": [{"apiVersion": "v1", "kind": "Node", "name": "one", "uid": "uid-one"}],
        "labels": {"app.kubernetes.io/name": "bluetooth-operator"},
        "annotations": {
            "bluetooth.liken.sh/adapters": "04-4a-69-66-92-27",
            "bluetooth.liken.sh/format": "2",
        },
    }
    assert operator.presence.operators == {"one": frozenset({RADIO})}
    operator.radios.clear()
    operator.presence.follow()
    await asyncio.sleep(0.1)
    assert operator.presence.operators == {"one": frozenset()}
    await operator.stop()
