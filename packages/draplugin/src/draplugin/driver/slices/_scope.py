"""What the pools of one publisher share: the watch, and the objects in their owner references."""

from __future__ import annotations

import asyncio
import contextlib
import logging
from collections.abc import Iterable

from draplugin.api._versions import Object
from draplugin.kube import NODES, RESOURCESLICES, Api, Reflector
from draplugin.kube._api import selectors
from draplugin.kube._errors import Forbidden
from draplugin.kube._resources import Resource, key_of, uid_of

from ..cdi import runtime_problem
from ._objects import pool_name_of
from ._ownership import owner_label, owner_of

_log = logging.getLogger("draplugin")
# Seconds to wait for the watch to deliver a write. A list costs as much as all pools together.
_WATCH_DELAY = 0.25


class Scope:
    """The slices of a driver, limited to one node, to one named owner, or to both.

    A pool holds `writing` while it is synchronized, so that many pools send one request at a time.
    """

    def __init__(self, api: Api, driver: str, node: str = "", owner: str = "") -> None:
        self.api = api
        self.node = node
        self.owner = owner
        self._fields = f"spec.driver={driver}" + (f",spec.nodeName={node}" if node else "")
        self._labels = f"{owner_label(driver)}={owner}" if owner else None
        self.watch = Reflector(api, RESOURCESLICES, None, self._labels, self._fields)
        self.writing = asyncio.Lock()
        #: Why a node's container runtime may ignore the devices of claims, by node.
        self.runtime_problems: dict[str, str] = {}
        # The UID is None for an object that the driver may not read.
        self._uids: dict[tuple[Resource, str], str | None] = {}
        self._changed = asyncio.Event()
        self.watch.subscribe(lambda _: self._changed.set())
        # The owner's slices at the start by name, except names that this publisher has used.
        self._inherited: dict[str, tuple[str, ...]] = {}
        self._has_started = False
        self.watch.subscribe_to_lists(self._record_start)
        self._unwatched: list[Object] = []
        self._unwatched_at = float("-inf")

    def _record_start(self) -> None:
        if not self._has_started:
            self._has_started = True
            self._inherited = {
                name: _identity(slice_)
                for name, slice_ in self.watch.items.items()
                if owner_of(slice_) == self.owner
            }

    def may_take_over(self, slice_: Object) -> bool:
        """Return whether a pool that needs the name of this slice may delete the slice.

        Only the instance that started later may do so, and only until it has used the name. Two
        instances therefore cannot keep taking a name from each other. The UID is not compared,
        because the other instance can be quicker to create its slice again.
        """
        return self._inherited.get(key_of(slice_)) == _identity(slice_)

    def mark_used(self, slices: Iterable[Object]) -> None:
        """Record that these slices are in a pool of this publisher."""
        for slice_ in slices:
            self._inherited.pop(key_of(slice_), None)

    async def unwatched_slices(self, after: float) -> list[Object]:
        """Return the slices that the watch misses because of their label.

        They come from a list that was requested after this time of the event loop, so that all
        pools that wait for `writing` share one list.
        """
        if self.owner and self._unwatched_at <= after:
            now = asyncio.get_running_loop().time()
            listed = await self.api.list(RESOURCESLICES, field_selector=self._fields)
            self._unwatched = [slice_ for slice_ in listed if owner_of(slice_) != self.owner]
            self._unwatched_at = now
        return self._unwatched

    async def slices_since(self, version: str | None) -> tuple[list[Object], str]:
        """Return the slices in a state that includes this resource version, and such a version.

        None stands for a write whose version is unknown, and always causes a list.
        """
        if version is not None and await self._watch_includes(version):
            return list(self.watch.items.values()), version
        query = selectors(self._labels, self._fields)
        listed, listed_version = await self.api.list_with_version(RESOURCESLICES, query=query)
        return listed, version or listed_version

    async def _watch_includes(self, version: str) -> bool:
        with contextlib.suppress(TimeoutError):
            async with asyncio.timeout(_WATCH_DELAY):
                while not self.watch.includes(version):
                    self._changed.clear()
                    await self._changed.wait()
        return self.watch.includes(version)

    async def uid(self, resource: Resource, name: str) -> str | None:
        """Return the UID of an object, or None if the driver may not read it."""
        if (resource, name) not in self._uids:
            try:
                found = await self.api.get(resource, name)
            except Forbidden as error:
                kind = resource.kind.lower()
                _log.warning(
                    "cannot read the %s; slices are published without an owner: %s", kind, error
                )
                self._uids[resource, name] = None
                return None
            self._uids[resource, name] = uid_of(found)
            if resource == NODES:
                self._check_runtime(name, found)
        return self._uids[resource, name]

    def forget_uid(self, resource: Resource, name: str) -> None:
        """Read the object again when its UID is next needed, unless that is forbidden."""
        if self._uids.get((resource, name)):
            del self._uids[resource, name]

    def _check_runtime(self, name: str, node: Object) -> None:
        info = (node.get("status") or {}).get("nodeInfo") or {}
        problem = runtime_problem(str(info.get("containerRuntimeVersion")))
        if problem and problem != self.runtime_problems.get(name):
            _log.warning("%s", problem)
        self.runtime_problems[name] = problem


def _identity(slice_: Object) -> tuple[str, ...]:
    spec = slice_["spec"]
    return spec["driver"], spec.get("nodeName") or "", pool_name_of(slice_), owner_of(slice_)
