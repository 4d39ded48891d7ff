"""Fakes for the API server: they record calls, and fail when a test says so."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from draplugin.kube import NotFound, Resource


class FakeApi:
    """The methods of `draplugin.kube.Api` that the operator calls, over objects in memory.

    `calls` has every write, as (verb, kind, body or arguments). `errors` are raised by the next
    calls of a verb, in order. `events` has the name of the object and the event. Rules of the real
    API server are tested against the real one.
    """

    def __init__(self) -> None:
        self.calls: list[tuple[str, str, Any]] = []
        self.errors: dict[str, list[Exception]] = {}
        self.objects: dict[tuple[str, str], Any] = {}
        self.events: list[tuple[str, Mapping[str, str]]] = []

    def _record(self, verb: str, resource: Resource, body: Any) -> None:
        self.calls.append((verb, resource.kind, body))
        if self.errors.get(verb):
            raise self.errors[verb].pop(0)

    async def apply(self, resource: Resource, body: Mapping[str, Any]) -> None:
        self._record("apply", resource, body)

    async def apply_status(self, resource: Resource, body: Mapping[str, Any]) -> Any:
        self._record("apply_status", resource, body)
        return body

    async def patch(self, resource: Resource, name: str, patch: Any, *_: Any, **__: Any) -> None:
        self._record("patch", resource, (name, patch))

    async def delete(
        self, resource: Resource, name: str, namespace: str | None = None, *, uid: str | None = None
    ) -> None:
        self._record("delete", resource, (name, namespace, uid))

    async def event(self, regarding: Mapping[str, str], **event: str) -> bool:
        self.events.append((regarding["name"], event))
        return True

    async def get(self, resource: Resource, name: str, namespace: str | None = None) -> Any:
        self._record("get", resource, name)
        if (resource.kind, name) not in self.objects:
            raise NotFound("not found")
        return self.objects[resource.kind, name]
