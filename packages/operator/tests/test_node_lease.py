"""The Leases of the operators: which nodes have a running operator, and who is the leader."""

from __future__ import annotations

import asyncio
from itertools import groupby
from types import SimpleNamespace
from unittest.mock import AsyncMock

import pytest
from bluetooth_operator.act.api.node_lease import NodeLease
from bluetooth_operator.names import LEADER_LEASE
from bluezclient import Address
from draplugin.kube import LEASES, Api, Conflict, Forbidden, Unavailable

from .simulation.network import Connection, Network
from .simulation.server import Server, now
from .wiring import ignore

RADIO = Address("04:4A:69:66:92:27")
pytestmark = pytest.mark.looptime


@pytest.fixture
async def start(monkeypatch: pytest.MonkeyPatch):
    """Starts the presence of an operator. All have the same server."""
    server, started = Server(), []

    monkeypatch.setattr("bluetooth_operator.act.api.node_lease.time", SimpleNamespace(time=now))

    def make(node: str, *radios: Address) -> Operator:
        started.append(Operator(server, node, *radios))
        return started[-1]

    yield make
    for operator in started:
        operator.task.cancel()


class Operator:
    """`changes` has the time and the nodes of each change of what it knows as the leader."""

    def __init__(self, server: Server, node: str, *radios: Address) -> None:
        self.server, self.network, self.radios = server, Network(server), list(radios)
        self.changes: list[tuple[int, list[str]]] = []
        self.returns: list[int] = []
        api = Api(Connection(self.network))
        self.node_lease = NodeLease(
            api, "system", node, lambda: self.radios, self._changed, self._back, ignore
        )
        self.task = asyncio.create_task(self.node_lease.run())

    @property
    def operators(self):
        return self.node_lease.leadership.operators

    def _changed(self) -> None:
        nodes = sorted(self.operators or {})
        if nodes != (self.changes[-1][1] if self.changes else []):
            self.changes.append((seconds(), nodes))

    def _back(self) -> None:
        self.returns.append(seconds())


def seconds() -> int:
    return int(asyncio.get_running_loop().time())


async def test_an_operator_is_gone_a_minute_after_its_last_renewal(start) -> None:
    one = start("one")
    await asyncio.sleep(5)
    two = start("two")
    await asyncio.sleep(20)
    two.task.cancel()
    await asyncio.sleep(90)
    # The last renewal was at 20 s; the leader read it at 30 s.
    assert one.changes == [(0, ["one"]), (15, ["one", "two"]), (91, ["one"])]
    assert two.changes == []
    assert not [path for _, path in two.network.requests if path.endswith("/leases")]


async def test_the_next_leader_knows_at_once_that_the_last_one_is_gone(start) -> None:
    two = start("two")
    await asyncio.sleep(5)
    one = start("one")
    await asyncio.sleep(20)
    two.network.go_offline()
    await asyncio.sleep(120)
    assert two.changes == [(0, ["two"]), (15, ["one", "two"]), (45, [])]
    assert one.changes == [(95, ["one"])]


async def test_a_leader_that_ends_between_its_two_leases_is_gone_a_minute_later(start) -> None:
    """Its own Lease is the newer one, so it could still be running."""
    two = start("two")
    await asyncio.sleep(5)
    one = start("one")
    await asyncio.sleep(20)
    two.node_lease.leadership.step = AsyncMock(side_effect=asyncio.CancelledError)
    await asyncio.sleep(180)
    assert one.changes == [(95, ["one", "two"]), (156, ["one"])]


async def test_nobody_is_gone_after_the_api_server_was_away_for_minutes(start) -> None:
    one = start("one")
    await asyncio.sleep(1)
    two = start("two")
    await asyncio.sleep(20)
    one.server.available = False
    await asyncio.sleep(300)
    assert not one.node_lease.api_reachable
    one.server.available = True
    await asyncio.sleep(300)
    assert [nodes for _, nodes in one.changes] == [["one"], ["one", "two"], [], ["one", "two"]]
    assert two.changes == []
    assert len(one.returns) == len(two.returns) == 1


async def test_a_node_that_joins_is_not_abandoned_although_the_last_list_lacks_it(start) -> None:
    one = start("one")
    await asyncio.sleep(1)
    start("two", RADIO)
    await asyncio.sleep(1)
    assert "two" not in one.operators
    before, ask = len(one.network.requests), one.node_lease.leadership.is_abandoned
    answers = await asyncio.gather(*(ask(node, RADIO) for node in ("two", "", "three") * 9))
    assert answers == [False, False, True] * 9
    assert len(one.network.requests) - before <= 2


@pytest.mark.parametrize(
    ("error", "wait", "api_reachable"),
    [(Unavailable("500"), 5, False), (Unavailable("429", retry_after=40), 40, False), (Forbidden("403"), 15, True)],
)  # fmt: skip
async def test_what_follows_a_failed_renewal(start, error, wait: int, api_reachable: bool) -> None:
    one = start("one")
    one.network.errors.append(error)
    await asyncio.sleep(1)
    assert one.node_lease.api_reachable == api_reachable
    assert not one.node_lease.is_renewed
    await asyncio.sleep(60)
    assert one.changes == [(wait, ["one"])]


async def test_a_lease_lists_the_radios_of_the_node_and_is_deleted_with_it(start) -> None:
    operator = start("one", RADIO)
    await asyncio.sleep(1)
    metadata = operator.server.stored["Lease", "one"]["metadata"]
    assert metadata["ownerReferences"] == [
        {"apiVersion": "v1", "kind": "Node", "name": "one", "uid": "one"}
    ]
    assert metadata["labels"] == {"app.kubernetes.io/name": "bluetooth-operator"}
    assert metadata["annotations"] == {
        "bluetooth.liken.sh/adapters": "04-4a-69-66-92-27",
        "bluetooth.liken.sh/format": "2",
        "bluetooth.liken.sh/receipts": "",
    }
    assert operator.operators == {"one": frozenset({RADIO})}
    operator.radios.clear()
    operator.node_lease.follow()
    await asyncio.sleep(0.5)
    assert operator.operators == {"one": frozenset()}


async def test_a_leader_that_hangs_stops_leading_before_the_next_one_begins(start) -> None:
    one = start("one")
    await asyncio.sleep(1)
    two = start("two")
    await asyncio.sleep(20)
    one.task.cancel()
    leaders = []
    for _ in range(120):
        await asyncio.sleep(1)
        leaders.append([it.operators is not None for it in (one, two)])
    assert [key for key, _ in groupby(leaders)] == [[True, False], [False, False], [False, True]]


async def test_a_leader_whose_lease_was_taken_stops_with_its_next_renewal(start) -> None:
    one = start("one")
    await asyncio.sleep(1)
    one.server.update(LEASES, LEADER_LEASE, spec={"holderIdentity": "two", "renewTime": "later"})
    await asyncio.sleep(15)
    assert one.operators is None


async def test_a_leader_whose_renewal_has_a_conflict_stops_at_once(start, monkeypatch) -> None:
    one = start("one")
    await asyncio.sleep(1)
    monkeypatch.setattr(Api, "apply", AsyncMock(side_effect=Conflict("409")))
    await one.node_lease.leadership.step({"name": "one", "uid": "one"}, now())
    assert one.operators is None


async def test_only_the_leader_calls_a_node_or_a_radio_abandoned(start) -> None:
    one = start("one")
    await asyncio.sleep(1)
    two = start("two")
    await asyncio.sleep(1)
    for node in ("three", ""):
        answers = [await it.node_lease.leadership.is_abandoned(node, RADIO) for it in (one, two)]
        assert answers == [True, False]
