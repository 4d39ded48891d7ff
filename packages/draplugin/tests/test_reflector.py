"""Reflector keeps a correct copy and limits its requests when the server or the network fails."""

from __future__ import annotations

import asyncio
import random
from collections.abc import AsyncIterator, Callable, Sequence
from contextlib import asynccontextmanager
from typing import Any

import pytest
from draplugin.kube import (
    SECRETS,
    ApiError,
    Backoff,
    Change,
    Forbidden,
    Gone,
    Object,
    Reflector,
    Unavailable,
)

pytestmark = pytest.mark.looptime
Event = tuple[str, Object]


def secret(name: str, version: int, uid: str = "u") -> Object:
    return {
        "metadata": {"name": name, "namespace": "ns", "resourceVersion": str(version), "uid": uid}
    }


def status(code: int, reason: str) -> Event:
    return ("ERROR", {"kind": "Status", "code": code, "reason": reason, "message": reason})


class Script:
    """Replaces Api and returns the lists and watches given by the test.

    A watch is a list of events, exceptions and numbers (seconds to wait), or a single exception that
    is raised when it is opened. The last list and the last watch are repeated.
    """

    def __init__(self, lists: Sequence[Any], watches: Sequence[Any]) -> None:
        self.lists, self.watches = list(lists), list(watches)
        self.requests: list[str] = []
        self.queries: list[dict[str, str]] = []

    async def list_with_version(self, *_: object, **__: object) -> tuple[list[Object], str]:
        self.requests.append("list")
        entry = self.lists.pop(0) if len(self.lists) > 1 else self.lists[0]
        if isinstance(entry, ApiError):
            raise entry
        items, version = entry
        return list(items), str(version)

    @asynccontextmanager
    async def watch(
        self, _: object, __: object, query: Any, *, timeout: float
    ) -> AsyncIterator[AsyncIterator[Event]]:
        self.requests.append("watch")
        self.queries.append({**dict(query), "timeout": str(timeout)})
        entry = self.watches.pop(0) if len(self.watches) > 1 else self.watches[0]
        if isinstance(entry, ApiError):
            raise entry
        yield self._events(entry)

    async def _events(self, entry: Sequence[Any]) -> AsyncIterator[Event]:
        for item in entry:
            if isinstance(item, (int, float)):
                await asyncio.sleep(item)
            elif isinstance(item, ApiError):
                raise item
            else:
                yield item

    def reflector(self) -> Reflector:
        return Reflector(self, SECRETS, "ns", rng=random.Random(1))  # type: ignore[arg-type]


async def run(script: Script, seconds: float) -> tuple[Reflector, list[str]]:
    """Run a reflector for some seconds; return it and its changes as text."""
    reflector = script.reflector()
    changes: list[str] = []

    def record(change: Change) -> None:
        version = change.object["metadata"]["resourceVersion"]
        changes.append(f"{change.kind} {change.key}@{version}")

    reflector.subscribe(record)
    async with reflector:
        await asyncio.sleep(seconds)
    return reflector, changes


NO_EVENTS = [1000]
ONE = ([secret("a", 1)], 5)


async def test_objects_of_the_list_and_the_watch_are_reported_as_changes() -> None:
    events = [
        ("ADDED", secret("b", 6)),
        ("MODIFIED", secret("a", 7)),
        ("BOOKMARK", secret("", 9)),
        ("DELETED", secret("b", 10)),
        *NO_EVENTS,
    ]
    reflector, changes = await run(Script([ONE], [events]), 1)
    assert changes == ["added ns/a@1", "added ns/b@6", "modified ns/a@7", "deleted ns/b@10"]
    assert list(reflector.items) == ["ns/a"]
    assert reflector.synced
    assert reflector.problem is None


async def test_a_watch_continues_from_the_list_or_the_last_bookmark() -> None:
    script = Script([ONE], [[20, ("BOOKMARK", secret("", 9))], NO_EVENTS])
    await run(script, 30)
    assert [q["resourceVersion"] for q in script.queries] == ["5", "9"]
    assert all(q["allowWatchBookmarks"] == "true" for q in script.queries)
    assert script.requests == ["list", "watch", "watch"]


async def test_the_client_timeout_is_longer_than_the_servers() -> None:
    script = Script([ONE], [NO_EVENTS])
    await run(script, 1)
    (query,) = script.queries
    assert 240 <= int(query["timeoutSeconds"]) <= 300
    assert float(query["timeout"]) == int(query["timeoutSeconds"]) + 30


FAULTS: list[Any] = [
    # Lists, watches, maximum number of requests in 4 s and in 10 min, and the repeated request.
    pytest.param([ONE], [[]], 5, 50, "watch", id="server closes each watch at once"),
    pytest.param([ONE], [[("BOOKMARK", secret("", 9))]], 6, 800, "watch", id="one event each time"),
    pytest.param([ONE], [[status(410, "Expired")]], 10, 100, "list", id="410 in the stream"),
    pytest.param([ONE], [Gone("old", status=410)], 10, 100, "list", id="410 on opening"),
    pytest.param([ONE], [Unavailable("500", status=500)], 5, 50, "watch", id="500 on opening"),
    pytest.param([ONE], [[Unavailable("reset")]], 5, 50, "watch", id="connection reset"),
    pytest.param([ONE], [Forbidden("no", status=403)], 5, 50, "watch", id="403 on opening"),
    pytest.param([Unavailable("down")], [NO_EVENTS], 5, 50, "list", id="no server at all"),
    pytest.param([Forbidden("no", status=403)], [NO_EVENTS], 5, 50, "list", id="403 on list"),
    pytest.param(
        [ONE], [Unavailable("busy", status=429, retry_after=20.0)], 2, 40, "watch", id="429, 20 s"
    ),
]


@pytest.mark.parametrize(("lists", "watches", "max_in_4_s", "max_in_10_min", "repeated"), FAULTS)
async def test_the_request_rate_is_limited_for_all_errors(
    lists: list[Any], watches: list[Any], max_in_4_s: int, max_in_10_min: int, repeated: str
) -> None:
    for seconds, max_requests in ((4, max_in_4_s), (600, max_in_10_min)):
        script = Script(lists, watches)
        await run(script, seconds)
        assert len(script.requests) <= max_requests
        assert len(script.requests) > 1 or script.requests == ["list"]
        assert repeated in script.requests[1:] or seconds == 4


async def test_the_copy_is_kept_while_the_server_is_unavailable() -> None:
    script = Script([ONE], [[20, Unavailable("connection refused")], Unavailable("still down")])
    reflector, _ = await run(script, 60)
    assert list(reflector.items) == ["ns/a"]
    assert reflector.problem == "secrets: still down"


async def test_the_problem_is_cleared_when_the_server_is_available_again() -> None:
    script = Script([ONE], [Unavailable("down"), NO_EVENTS])
    reflector, _ = await run(script, 60)
    assert reflector.problem is None


async def test_an_expired_resource_version_causes_a_new_list() -> None:
    script = Script([ONE, ([secret("a", 1)], 50)], [[status(410, "Expired")], NO_EVENTS])
    reflector, changes = await run(script, 60)
    assert script.requests == ["list", "watch", "list", "watch"]
    assert script.queries[1]["resourceVersion"] == "50"
    assert changes == ["added ns/a@1"]
    assert reflector.problem is None


@pytest.mark.parametrize(
    ("new_objects", "expected"),
    [
        pytest.param([], ["deleted ns/a@1"], id="deleted meanwhile"),
        pytest.param([secret("a", 1)], [], id="unchanged"),
        pytest.param([secret("a", 8)], ["modified ns/a@8"], id="changed meanwhile"),
        pytest.param(
            [secret("a", 1) | {"data": {}}],
            ["modified ns/a@1"],
            id="changed with the same version, after a restore of the datastore",
        ),
        pytest.param(
            [secret("a", 8, "other")], ["deleted ns/a@1", "added ns/a@8"], id="replaced meanwhile"
        ),
    ],
)
async def test_a_new_list_is_compared_with_the_copy(
    new_objects: list[Object], expected: Any
) -> None:
    script = Script([ONE, (new_objects, 50)], [Gone("old", status=410), NO_EVENTS])
    _, changes = await run(script, 60)
    assert changes == ["added ns/a@1", *expected]


async def test_other_errors_in_the_stream_reopen_the_watch() -> None:
    script = Script([ONE], [[status(500, "InternalError")], NO_EVENTS])
    await run(script, 60)
    assert script.requests == ["list", "watch", "watch"]


async def test_an_unexpected_object_causes_a_new_list(
    caplog: pytest.LogCaptureFixture,
) -> None:
    nameless: Event = ("ADDED", {"metadata": {"resourceVersion": "9"}})
    script = Script([ONE, ([secret("a", 1), secret("b", 9)], 50)], [[nameless], NO_EVENTS])
    reflector, changes = await run(script, 60)
    assert script.requests == ["list", "watch", "list", "watch"]
    assert changes == ["added ns/a@1", "added ns/b@9"]
    assert reflector.problem is None
    assert "KeyError: 'name'" in caplog.text


async def test_a_failing_subscriber_does_not_affect_others() -> None:
    script, seen = Script([ONE], [NO_EVENTS]), []

    def fail(_: Change) -> None:
        raise ValueError

    reflector = script.reflector()
    reflector.subscribe(fail)
    undo: Callable[[], None] = reflector.subscribe(lambda change: seen.append(change.key))
    async with reflector:
        await reflector.wait_synced()
        undo()
    assert seen == ["ns/a"]


def test_waits_are_random_grow_to_the_maximum_and_can_be_reset() -> None:
    backoff = Backoff(0.8, 30, random.Random(3))
    waits = [backoff.next() for _ in range(200)]
    assert all(0.8 <= wait <= 30 for wait in waits)
    assert waits[0] <= 1.6
    assert max(waits[10:]) > 25
    assert len(set(waits)) > 190
    backoff.reset()
    assert backoff.next() <= 1.6


@pytest.mark.parametrize(
    ("requested", "minimum", "maximum"), [(20, 20, 30), (3600, 120, 120), (None, 0.8, 1.6)]
)
def test_the_wait_requested_by_the_server_is_respected_up_to_a_limit(
    requested: float | None, minimum: float, maximum: float
) -> None:
    assert minimum <= Backoff().next(requested) <= maximum


@pytest.mark.parametrize("watch", [NO_EVENTS, Unavailable("429", retry_after=100)])
async def test_relist_ends_a_silent_watch_or_a_wait_and_finds_what_was_missed(watch: Any) -> None:
    async with Script([ONE, ([], 9)], [watch]).reflector() as reflector:
        lists: list[list[str]] = []
        reflector.subscribe_to_lists(lambda: lists.append(list(reflector.items)))
        await asyncio.sleep(1)
        reflector.relist()
        assert (reflector.synced, reflector.current, list(reflector.items)) == (
            True,
            False,
            ["ns/a"],
        )
        await asyncio.sleep(1)
        assert reflector.current
        assert lists == [["ns/a"], []]
