"""The calls of `draplugin.kube.Api` that the page makes, on objects in memory.

tests/deploy/test_web_access.py has the page on a real API server.
"""

import asyncio
import copy
from contextlib import asynccontextmanager

from draplugin.kube import Conflict, Forbidden, NotFound

CREATED = "2026-01-01T00:00:00Z"


def _is_selected(item, namespace, query):
    metadata, selectors = item["metadata"], dict(query)
    label, field = selectors.get("labelSelector"), selectors.get("fieldSelector")
    return (
        namespace in (None, metadata.get("namespace"))
        and (label is None or label in metadata.get("labels", {}))
        and (field is None or _has_field(item, field))
    )


def _has_field(item, selector):
    path, _, value = selector.partition("=")
    for key in path.split("."):
        item = item.get(key, {})
    return item == value


def _merged(old, patch):
    new = {
        key: _merged(old.get(key, {}), it) if isinstance(it, dict) else it
        for key, it in patch.items()
    }
    return {key: it for key, it in (old | new).items() if it is not None}


class MemoryApi:
    def __init__(self):
        self.objects, self.version = {}, 0
        #: What the page has changed: verb, kind and name.
        self.writes = []
        #: Each call raises this.
        self.error = None
        #: The watches tell nothing, as after a router has forgotten their connections.
        self.is_behind = False
        #: The subresources of all workloads that the page may patch. "" is the workload itself.
        self.may_patch = {""}
        #: Whether the Roles allow watches. Those of release 0.6.0 do not.
        self.may_watch = True
        #: The kinds that the page may not read, and those that the cluster lacks.
        self.forbidden, self.unserved = set(), set()
        #: The kinds that the page has listed or asked about, once for each request.
        self.reads = []
        #: Is called after each change of a Peripheral.
        self.operator = lambda: None
        self._watches = []

    def put(self, resource, item):
        """Store an object as somebody else than the page."""
        self.version += 1
        defaults = {"uid": item["metadata"]["name"], "generation": 1, "creationTimestamp": CREATED}
        metadata = defaults | item["metadata"] | {"resourceVersion": str(self.version)}
        stored = copy.deepcopy({"kind": resource.kind} | item | {"metadata": metadata})
        self.objects[resource.kind, metadata.get("namespace"), metadata["name"]] = stored
        self._announce(resource, "MODIFIED", stored)
        if resource.kind == "Peripheral":
            self.operator()
        return stored

    def remove(self, resource, name, namespace=None):
        self.version += 1
        item = self.objects.pop((resource.kind, namespace, name))
        last = _merged(item, {"metadata": {"resourceVersion": str(self.version)}})
        self._announce(resource, "DELETED", last)
        if resource.kind == "Peripheral":
            self.operator()

    def _announce(self, resource, kind, item):
        for watched, namespace, query, queue in [] if self.is_behind else self._watches:
            if watched == resource and _is_selected(item, namespace, query):
                queue.put_nowait((kind, item))

    async def _call(self):
        await asyncio.sleep(0)  # other requests go on meanwhile
        if self.error:
            raise self.error

    def impersonating(self, _):
        return self

    async def server_version(self):
        await self._call()
        return 1, 37

    async def get(self, resource, name, namespace=None):
        await self._call()
        self.reads.append(resource.kind)
        if resource.kind in self.forbidden:
            raise Forbidden(name)
        if (resource.kind, namespace, name) not in self.objects:
            raise NotFound(name)
        return self.objects[resource.kind, namespace, name]

    async def list_with_version(self, resource, namespace=None, query=(), keep=lambda item: item):
        await self._call()
        self.reads.append(resource.kind)
        if resource.kind in self.forbidden:
            raise Forbidden(resource.plural)
        if resource.kind in self.unserved:
            raise NotFound(resource.plural)
        of_kind = (item for key, item in self.objects.items() if key[0] == resource.kind)
        return [keep(it) for it in of_kind if _is_selected(it, namespace, query)], str(self.version)

    async def list(self, resource, namespace=None, *, field_selector=None, label_selector=None):
        query = [("fieldSelector", field_selector), ("labelSelector", label_selector)]
        return (await self.list_with_version(resource, namespace, query))[0]

    @asynccontextmanager
    async def watch(self, resource, namespace, query, *, timeout):
        queue = asyncio.Queue()
        self._watches.append((resource, namespace, query, queue))

        async def events():
            while True:
                yield await queue.get()

        yield events()

    async def create(self, resource, body):
        await self._call()
        if resource.kind == "SelfSubjectAccessReview":
            self.reads.append(resource.kind)
            asked = body["spec"]["resourceAttributes"]
            may_patch = asked["subresource"] in self.may_patch
            return {
                "status": {"allowed": self.may_watch if asked["verb"] == "watch" else may_patch}
            }
        self.writes.append(("create", resource.kind, body["metadata"]["name"]))
        return self.put(resource, body)

    async def replace(self, resource, body):
        metadata = body["metadata"]
        old = await self.get(resource, metadata["name"], metadata.get("namespace"))
        if metadata.get("resourceVersion") not in (None, old["metadata"]["resourceVersion"]):
            raise Conflict(metadata["name"])
        self.writes.append(("replace", resource.kind, metadata["name"]))
        return self.put(resource, body)

    async def patch(self, resource, name, patch, namespace=None, *, subresource=None):
        old = await self.get(resource, name, namespace)
        self.writes.append((subresource or "patch", resource.kind, name))
        return self.put(resource, _merged(old, patch))

    async def delete(self, resource, name, namespace=None):
        await self._call()
        if existed := (resource.kind, namespace, name) in self.objects:
            self.writes.append(("delete", resource.kind, name))
            self.remove(resource, name, namespace)
        return existed
