"""What the pools of one publisher share: the watch, and the objects in their owner references."""

from __future__ import annotations

import asyncio
import contextlib
import logging

from draplugin.api.versions import Object
from draplugin.kube import NODES, RESOURCESLICES, Api, Reflector
from draplugin.kube.api import selectors
from draplugin.kube.errors import Forbidden
from draplugin.kube.resources import Resource, uid_of

from ..cdi import runtime_problem
from ._ownership import owner_label

_log = logging.getLogger(__name__)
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
        self.fields = f"spec.driver={driver}" + (f",spec.nodeName={node}" if node else "")
        self._labels = f"{owner_label(driver)}={owner}" if owner else None
        self.watch = Reflector(api, RESOURCESLICES, None, self._labels, self.fields)
        self.writing = asyncio.Lock()
        #: Why a node's container runtime may ignore the devices of claims, by node.
        self.runtime_problems: dict[str, str] = {}
        # The UID is None for an object that the driver may not read.
        self._uids: dict[tuple[Resource, str], str | None] = {}
        self._changed = asyncio.Event()
        self.watch.subscribe(lambda _: self._changed.set())

    async def slices_since(self, version: str | None) -> tuple[list[Object], str]:
        """Return the slices in a state that includes this resource version, and such a version.

        None stands for a write whose version is unknown, and always causes a list.
        """
        if version is not None and await self._watch_includes(version):
            return list(self.watch.items.values()), version
        query = selectors(self._labels, self.fields)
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
