"""Keeps the objects of one kind up to date, with a watch where the page may watch them.

A `Reflector` alone is not enough for three reasons. A decision needs objects that were read just
now. A kind can be missing or forbidden, which is an answer and not an outage. And a Role that an
earlier `kubectl bluetooth use` has created allows no watch, so its workload has to be polled.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence

from draplugin.kube import Api, Forbidden, NotFound, Object, Reflector, Resource

from .cluster import Cluster


def without_version(item: Object) -> Object:
    """Return a copy of an object that is equal to an earlier copy if only its version differs."""
    metadata = {key: value for key, value in item["metadata"].items() if key != "resourceVersion"}
    return {**item, "metadata": metadata}


class Listing:
    """The objects of one kind that match some selectors, or the single object `name`.

    `keep` reduces an object to the fields that matter. A change of another field notifies nobody.
    `on_change` is called with each object after every change.
    """

    def __init__(
        self,
        cluster: Cluster,
        api: Api,
        resource: Resource,
        namespace: str | None = None,
        *,
        name: str = "",
        labels: str = "",
        fields: str = "",
        keep: Callable[[Object], Object] = lambda item: item,
        on_change: Callable[[Object], None] = lambda _: None,
    ) -> None:
        self.resource = resource
        #: The objects. The sequence is replaced only if its content has changed.
        self.items: Sequence[Object] = []
        self.is_forbidden = False
        self._cluster = cluster
        self._api = api
        self._namespace = namespace
        self._name = name
        self._keep = keep
        self._on_change = on_change
        if name:
            fields = f"metadata.name={name}"
        selectors = (("labelSelector", labels), ("fieldSelector", fields))
        self._query = [(key, value) for key, value in selectors if value]
        # The resource version of the last `read`.
        self._version = ""
        self._is_unserved = False
        self._watch = Reflector(api, resource, namespace, labels or None, fields or None, keep=keep)
        self._watch.subscribe(lambda _: self._follow_watch())
        self._watch.subscribe_to_lists(self._follow_watch)

    @property
    def needs_polling(self) -> bool:
        """Whether a change can go unnoticed until the next `read`."""
        if self._is_unserved:
            return False
        is_running = self._watch in self._cluster.further_watches
        return not (is_running and self._watch.current) or bool(self._watch.problem)

    async def read(self) -> None:
        """Read the objects from the API server. Raises ApiError if it does not answer.

        There are no objects if the cluster lacks the kind, or if the page may not read it.
        """
        found: list[Object] = []
        is_forbidden = False
        is_unserved = False
        try:
            found, self._version = await self._request()
            if not self.needs_polling and self._watch.includes(self._version):
                # The watch can have delivered a change while the answer was on its way.
                found = list(self._watch.items.values())
        except Forbidden:
            is_forbidden = True
        except NotFound:
            is_unserved = not self._name
        if is_forbidden != self.is_forbidden:
            self._cluster.notify()
        self.is_forbidden = is_forbidden
        self._is_unserved = is_unserved
        self._store(found)

    async def watch(self, *, is_allowed: bool = True) -> None:
        """Start the watch if the last `read` shows that it can work, and otherwise end it."""
        if is_allowed and not (self.is_forbidden or self._is_unserved):
            self._cluster.further_watches.add(self._watch)
            self._watch.start()
        elif self._watch in self._cluster.further_watches:
            self._cluster.further_watches.remove(self._watch)
            await self._watch.stop()
            self._watch.relist()

    async def _request(self) -> tuple[list[Object], str]:
        if not self._name:
            return await self._api.list_with_version(
                self.resource, self._namespace, self._query, keep=self._keep
            )
        item = await self._api.get(self.resource, self._name, self._namespace)
        return [self._keep(item)], item["metadata"]["resourceVersion"]

    def _follow_watch(self) -> None:
        # A watch that is behind the last `read` would show a started program as stopped again.
        if self._watch.includes(self._version):
            self._store(self._watch.items.values())

    def _store(self, found: Iterable[Object]) -> None:
        items = sorted(map(without_version, found), key=_key)
        if items != self.items:
            self.items = items
            for item in items:
                self._on_change(item)
            self._cluster.notify()


def _key(item: Object) -> tuple[str, str]:
    return item["metadata"].get("namespace", ""), item["metadata"]["name"]
