"""Wait for a state of the product on a node; on a timeout, also name the folder with its logs."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable
from contextlib import suppress
from pathlib import Path
from typing import TypeVar

from draplugin.kube import Api, NotFound, Object, Resource, Unavailable

from harness import waiting
from harness.waiting import StateTimeoutError, timed_out

Value = TypeVar("Value")

POLL = 0.3


def _naming(logs: Path) -> Callable[[str], StateTimeoutError]:
    return lambda text: StateTimeoutError(f"{text}\nlogs:     {logs}")


async def until(
    expected: str,
    read: Callable[[], Awaitable[Value]],
    accept: Callable[[Value], object],
    *,
    logs: Path,
    seconds: float = 120.0,
) -> Value:
    """Poll `read` until `accept` returns true for its value, and return that value.

    This polls less often than `harness.waiting.until`, because each poll takes processor time from
    the product. A timeout raises `StateTimeoutError`, which names `expected` and `logs`.
    """
    return await waiting.until(
        read, expected, accept=accept, seconds=seconds, interval=POLL, error=_naming(logs)
    )


async def until_objects(
    expected: str,
    api: Api,
    resource: Resource,
    accept: Callable[[list[Object]], object],
    *,
    namespace: str | None = None,
    selector: tuple[str, str] | None = None,
    logs: Path,
    seconds: float = 120.0,
) -> list[Object]:
    """Wait until `accept` returns true for the list of matching objects, and return that list.

    `selector` is a query parameter and its value, either `fieldSelector` or `labelSelector`. The
    objects are watched and not polled, because in an emulated machine each request takes processor
    time from the product. A timeout raises `StateTimeoutError`.
    """
    query = [selector] if selector else []
    objects: dict[str, Object] = {}

    async def watch() -> None:
        """Return when the objects are accepted, or when the server has ended the watch."""
        objects.clear()
        listed, version = await api.list_with_version(resource, namespace, query)
        objects.update({item["metadata"]["uid"]: item for item in listed})
        if accept([*objects.values()]):
            return
        from_version = [*query, ("resourceVersion", version)]
        async with api.watch(resource, namespace, from_version, timeout=2 * seconds) as events:
            async for kind, item in events:
                if kind == "DELETED":
                    del objects[item["metadata"]["uid"]]
                elif kind in ("ADDED", "MODIFIED"):
                    objects[item["metadata"]["uid"]] = item
                if accept([*objects.values()]):
                    return

    with suppress(TimeoutError):
        async with asyncio.timeout(seconds):
            while True:
                try:
                    await watch()
                except NotFound:
                    pass  # The CRD does not exist, so no object does.
                except Unavailable as error:
                    # The first list of a new CRD starts its watch cache. Until that is ready, the
                    # server answers 429 and says when to ask again (apiserver, storage/cacher).
                    if error.retry_after is None:
                        raise
                    await asyncio.sleep(error.retry_after)
                    continue
                if accept([*objects.values()]):
                    return [*objects.values()]
                await asyncio.sleep(POLL)
    raise _naming(logs)(timed_out(expected, seconds, [*objects.values()]))
