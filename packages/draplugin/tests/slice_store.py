"""An Api that keeps ResourceSlices in memory, so that tests of publishers run in simulated time."""

import asyncio
import contextlib
import copy

from draplugin.kube import RESOURCESLICES
from draplugin.kube._errors import AlreadyExists, Conflict, NotFound

LATENCY = 0.01


def matches(slice_, query):
    selectors = dict(query)
    fields = {f"spec.{key}": value for key, value in slice_["spec"].items()}
    labels = slice_["metadata"].get("labels", {})
    return all(
        values.get(term.partition("=")[0]) == term.partition("=")[2]
        for values, kind in ((fields, "fieldSelector"), (labels, "labelSelector"))
        for term in selectors.get(kind, "").split(",")
        if term
    )


class SliceStore:
    """`slices` has the slices by name. `lists` counts the lists without a label selector."""

    def __init__(self):
        self.slices = {}
        self.lists = 0
        self._events = []
        self._changed = asyncio.Event()

    @property
    def deleted(self):
        """The name of the slice of each deletion so far."""
        return [it["metadata"]["name"] for kind, it in self._events if kind == "DELETED"]

    @property
    def pools(self):
        """The pool of each slice, by the name of the slice."""
        return {name: it["spec"]["pool"]["name"] for name, it in self.slices.items()}

    def put(self, body, kind="ADDED"):
        """Store or delete a slice without any check or delay."""
        stored = copy.deepcopy(body)
        metadata = stored["metadata"]
        metadata["resourceVersion"] = str(len(self._events) + 1)
        metadata.setdefault("uid", f"uid-{len(self._events)}")
        self.slices[metadata["name"]] = stored
        if kind == "DELETED":
            del self.slices[metadata["name"]]
        self._events.append((kind, stored))
        self._changed.set()
        return stored

    async def get(self, resource, name):
        await asyncio.sleep(LATENCY)
        if resource != RESOURCESLICES:
            return {"metadata": {"uid": "node-uid"}}
        if name not in self.slices:
            raise NotFound(name)
        return self.slices[name]

    async def list_with_version(self, resource, namespace=None, query=()):
        await asyncio.sleep(LATENCY)
        self.lists += "labelSelector" not in dict(query)
        return [it for it in self.slices.values() if matches(it, query)], str(len(self._events))

    async def list(self, resource, field_selector):
        return (await self.list_with_version(resource, None, {"fieldSelector": field_selector}))[0]

    async def create(self, resource, body):
        await asyncio.sleep(LATENCY)
        if body["metadata"]["name"] in self.slices:
            raise AlreadyExists(body["metadata"]["name"])
        return self.put(body)

    async def replace(self, resource, body):
        stored = await self.get(resource, body["metadata"]["name"])
        if stored["metadata"]["resourceVersion"] != body["metadata"]["resourceVersion"]:
            raise Conflict("the slice has changed")
        return self.put(body, "MODIFIED")

    async def delete(self, resource, name, uid=None, resource_version=None):
        await asyncio.sleep(LATENCY)
        if name not in self.slices:
            return False
        metadata = self.slices[name]["metadata"]
        if uid not in (None, metadata["uid"]):
            raise Conflict("the slice was replaced")
        if resource_version not in (None, metadata["resourceVersion"]):
            raise Conflict("the slice has changed")
        self.put(self.slices[name], "DELETED")
        return True

    @contextlib.asynccontextmanager
    async def watch(self, resource, namespace, query, timeout):
        async with contextlib.aclosing(self._follow(dict(query))) as events:
            yield events

    async def _follow(self, query):
        position = int(query["resourceVersion"])
        while True:
            while position == len(self._events):
                self._changed.clear()
                await self._changed.wait()
            kind, slice_ = self._events[position]
            position += 1
            if matches(slice_, query):
                yield kind, slice_
