"""Keep a local copy of objects up to date with a list and a watch, and report changes.

State machine:

    list --ok--> watch --closed, error--> wait --> watch
     ^             |                       |
     |             +-- 410 (event or HTTP status) --> wait --> list
     +-- wait <-- error

Bookmarks update the resource version while no object changes, so that no new list is needed to
reconnect after an hour. A new list also shows what was deleted while no watch was open.

The wait is random between 0.8 s and a maximum that doubles up to 30 s. The maximum is reset when a
watch delivers an event. A watch that was open for 10 s is reopened immediately, so a server that
closes each watch immediately gets only a few requests per minute.
"""

from __future__ import annotations

import asyncio
import logging
import random
from collections.abc import AsyncIterator, Callable, Mapping
from dataclasses import dataclass
from types import MappingProxyType
from typing import Any, Literal

from draplugin.api._versions import Object

from ._api import Api, selectors
from ._background import BackgroundTask
from ._errors import ApiError, Gone, error_from_status
from ._resources import Resource, key_of, resource_version_of, uid_of

_log = logging.getLogger("draplugin")

# The server is asked to end each watch after 4 to 5 minutes. If it is still open 30 s later, the
# connection is half open: the peer has disappeared without sending a FIN.
WATCH_SECONDS = (240, 300)
HALF_OPEN_GRACE = 30.0
LONG_WATCH = 10.0


@dataclass(frozen=True, slots=True)
class Change:
    """A change of one object; `key` is `namespace/name`, or `name` for cluster-scoped objects."""

    kind: Literal["added", "modified", "deleted"]
    key: str
    object: Object


class Backoff:
    """Exponential back-off: random waits from `minimum` to a limit that doubles up to `maximum`.

    All times are in seconds.
    """

    def __init__(
        self, minimum: float = 0.8, maximum: float = 30.0, rng: random.Random | None = None
    ) -> None:
        self._minimum = minimum
        self._maximum = maximum
        self._rng = rng or random.Random()  # noqa: S311 - spreading load, not a secret
        self._bound = minimum * 2

    def reset(self) -> None:
        """Start again with the shortest wait; call this after a success."""
        self._bound = self._minimum * 2

    def next(self, at_least: float | None = None) -> float:
        """Return the seconds to wait before the next attempt, and double the limit.

        `at_least` is the wait that the server has requested. It is honoured up to 120 s.
        """
        wait = self._rng.uniform(self._minimum, self._bound)
        self._bound = min(self._bound * 2, self._maximum)
        return max(wait, min(at_least or 0.0, 120.0))


class Reflector(BackgroundTask):
    """Keeps a local copy of all objects of one resource that match the selectors.

    `items` keeps its content while the server is unavailable and after `stop()`. `problem` is the
    current error, or None. `restarts` counts how often a list or watch ended, by cause: closed,
    gone, unexpected, or the error's class in lower case.

    `keep` converts each object before it is stored in `items`. Its result must keep the name,
    namespace, UID and resource version in the metadata. `page_size` limits how many objects are in
    memory as unparsed text. Set it low if users can write large objects of this resource.
    """

    def __init__(
        self,
        api: Api,
        resource: Resource,
        namespace: str | None = None,
        label_selector: str | None = None,
        field_selector: str | None = None,
        *,
        backoff: Backoff | None = None,
        rng: random.Random | None = None,
        keep: Callable[[Object], Object] | None = None,
        page_size: int | None = None,
    ) -> None:
        self.resource = resource
        self.problem: str | None = None
        self.restarts: dict[str, int] = {}
        self._api = api
        self._namespace = namespace
        self._selectors = selectors(label_selector, field_selector)
        self._items: dict[str, Object] = {}
        self._version: str | None = None
        self._synced = asyncio.Event()
        self._subscribers: list[Callable[[Change], None]] = []
        self._list_subscribers: list[Callable[[], None]] = []
        self._rng = rng or random.Random()  # noqa: S311 - spreading load, not a secret
        self._backoff = backoff or Backoff(rng=self._rng)
        self._keep = keep
        self._page_size = page_size
        self._outdated = False
        self._interruption: asyncio.Timeout | None = None

    @property
    def items(self) -> Mapping[str, Object]:
        """The objects by key; do not modify them."""
        return MappingProxyType(self._items)

    @property
    def synced(self) -> bool:
        """Whether the first list has been read."""
        return self._synced.is_set()

    @property
    def current(self) -> bool:
        """Whether a list has been read since the start and since the last `relist()`."""
        return self.synced and not self._outdated

    def relist(self) -> None:
        """Give up the watch, and read a new list at once; `items` remains until then.

        Call this if there is reason to doubt the watch. A broken watch stays silent for minutes if
        the server has lost power, or if a router has forgotten the connection.
        """
        self._outdated = True
        self._version = None
        if self._interruption is not None and not self._interruption.expired():
            self._interruption.reschedule(0)

    async def wait_synced(self) -> None:
        """Wait until the first list has been read."""
        await self._synced.wait()

    def includes(self, version: str) -> bool:
        """Return whether `items` reflects all changes up to this resource version.

        Resource versions of one resource are integers that can be compared (KEP-5504; guaranteed
        since 1.35 and true for etcd before).
        """
        return int(self._version or -1) >= int(version or 0)

    def subscribe_to_lists(self, callback: Callable[[], None]) -> None:
        """Call `callback` after each list, even if it has changed nothing."""
        self._list_subscribers.append(callback)

    def subscribe(self, callback: Callable[[Change], None]) -> Callable[[], None]:
        """Call `callback` after each change; return a function that ends the subscription.

        Exceptions of a callback are logged and do not affect other callbacks.
        """
        self._subscribers.append(callback)
        return lambda: self._subscribers.remove(callback)

    async def run(self) -> None:
        """List and watch until cancelled; errors are logged and retried."""
        while True:
            try:
                async with asyncio.timeout(None) as self._interruption:
                    wait = await self._step()
                    if wait > 0:
                        await asyncio.sleep(wait)
            except TimeoutError:
                self._backoff.reset()
            finally:
                if self._interruption is not None and self._interruption.when() is not None:
                    # relist() was called. The step can have ended before the timeout cancelled it,
                    # and overwritten these two fields, so they are set again.
                    self._outdated = True
                    self._version = None
                self._interruption = None

    async def _step(self) -> float:
        """Run one list or one watch, and return the seconds to wait before the next one."""
        try:
            if self._version is None:
                await self._list()
                return 0.0
            return await self._watch(self._version)
        except Gone as error:
            # This is not a failure of the server; only a new list is needed.
            self._version = None
            self._count("gone")
            return self._backoff.next(error.retry_after)
        except ApiError as error:
            self._count(type(error).__name__.lower())
            return self._failed(error)
        except Exception as error:
            # An unexpected object must not end the task; a new list restores a complete copy.
            _log.exception("%s: unexpected", self.resource.plural)
            self._version = None
            self._count("unexpected")
            return self._failed(ApiError(repr(error)))

    def _count(self, cause: str) -> None:
        self.restarts[cause] = self.restarts.get(cause, 0) + 1

    def _failed(self, error: ApiError) -> float:
        if self.problem is None:
            _log.warning("%s: %s; retrying", self.resource.plural, error)
        self.problem = f"{self.resource.plural}: {error}"
        return self._backoff.next(error.retry_after)

    def _mark_available(self) -> None:
        if self.problem is not None:
            _log.info("%s: available again", self.resource.plural)
        self.problem = None

    async def _list(self) -> None:
        # Only the options that are set are passed, so that an older subclass of Api still works.
        options: dict[str, Any] = {"keep": self._keep, "page_size": self._page_size}
        given = {name: value for name, value in options.items() if value is not None}
        items, version = await self._api.list_with_version(
            self.resource, self._namespace, self._selectors, **given
        )
        self._mark_available()
        new = {key_of(item): item for item in items}
        for key in [key for key in self._items if key not in new]:
            self._notify(Change("deleted", key, self._items.pop(key)))
        for key, item in new.items():
            self._put(key, item)
        self._version = version
        self._outdated = False
        self._synced.set()
        for callback in self._list_subscribers:
            callback()

    def _put(self, key: str, item: Object) -> None:
        old = self._items.get(key)
        if old is not None and uid_of(old) != uid_of(item):
            # The object was deleted and created again while no watch was open.
            self._notify(Change("deleted", key, self._items.pop(key)))
            old = None
        # Compare the whole objects and not only their resource versions, because a restored
        # datastore uses the same version numbers again.
        if old == item:
            return
        self._items[key] = item
        self._notify(Change("added" if old is None else "modified", key, item))

    async def _watch(self, version: str) -> float:
        seconds = self._rng.randint(*WATCH_SECONDS)
        query = [
            *self._selectors,
            ("resourceVersion", version),
            ("allowWatchBookmarks", "true"),
            ("timeoutSeconds", str(seconds)),
        ]
        clock = asyncio.get_running_loop().time
        opened = clock()
        async with self._api.watch(
            self.resource, self._namespace, query, timeout=seconds + HALF_OPEN_GRACE
        ) as events:
            self._mark_available()
            await self._consume(events)
        self._count("closed")
        if clock() - opened < LONG_WATCH:
            return self._backoff.next()
        self._backoff.reset()
        return 0.0

    async def _consume(self, events: AsyncIterator[tuple[str, Object]]) -> None:
        async for kind, obj in events:
            if kind == "ERROR":
                raise error_from_status(obj)
            self._version = resource_version_of(obj) or self._version
            self._backoff.reset()
            if kind in ("ADDED", "MODIFIED"):
                self._put(key_of(obj), self._keep(obj) if self._keep else obj)
            elif kind == "DELETED" and self._items.pop(key_of(obj), None) is not None:
                self._notify(Change("deleted", key_of(obj), obj))

    def _notify(self, change: Change) -> None:
        for callback in tuple(self._subscribers):
            try:
                callback(change)
            except Exception:
                _log.exception("a subscriber to %s failed", self.resource.plural)
